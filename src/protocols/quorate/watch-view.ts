/** What differs between the watches of the two services; the stream itself is common. */
import type { Key, Revision } from '../../base/ids.js';
import type { Machine } from '../../core/machine/machine.js';
import type { Change } from '../../core/machine/types.js';
import type { KeyVersion } from '../../core/model/key-version.js';
import type { KeyRange } from '../../replica/watch/types.js';
import type { ProgressIn, ResponseHeaderIn } from '../../wire/proto/gen/quorate.js';

/** The newest change to a key over one or several revisions. */
export interface News {
  readonly current: KeyVersion;
  /** The key existed before the first of these revisions. */
  readonly existed: boolean;
}

/** Reads the selected state at one revision, piece by piece. */
export interface StateReader<Item> {
  readonly done: boolean;
  /** Some more items, a bounded piece of work. @throws QuorateError REVISION_COMPACTED */
  read(machine: Machine): readonly Item[];
}

/**
 * @typeParam Item an element of the snapshot
 * @typeParam Content what one message of changes says
 */
export interface WatchView<Item, Content> {
  /** What the hub is asked for; may be more than what is selected. */
  readonly ranges: readonly KeyRange[];
  /** Streams with equal selections get equal messages. */
  readonly selection: string;
  /** Remembers what the client holds: contentOf must see every change then. */
  readonly remembers: boolean;
  stateAt(revision: Revision): StateReader<Item>;
  /** What must be remembered of the state at the revision that a client resumes after; undefined: nothing. */
  heldAt(revision: Revision): StateReader<Item> | undefined;
  /** About how many bytes it takes in a message. */
  sizeOf(item: Item): number;
  /** False: the client needs the full state instead of what came after this revision. */
  canResume?(after: Revision): boolean;
  /** What the changes of a revision come to for this client; streams that get the same array share its encoding. Undefined: it needs the full state. */
  translate?(revision: Revision, changes: readonly Change[]): readonly Change[] | undefined;
  /** All changes of one revision pass through here before anything is said about them. False: it cannot go on, the client needs the full state. */
  pass(changes: readonly Change[]): boolean;
  /** The client holds nothing (from the next snapshot on). */
  forget(): void;
  /** The client holds these. */
  remember(items: readonly Item[]): void;
  /** Changes with an equal name replace each other when a slow client gets only the newest; undefined: not selected. */
  nameOf(version: KeyVersion): Key | undefined;
  /** What a message says in which nothing is left of what was conflated, such as an instance that came and went. */
  readonly nothing: Content;
  /** What the client is to be told; undefined: nothing. */
  contentOf(news: Iterable<News>): Content | undefined;
  /** It depends on who the caller is: its encoding is not shared. */
  isPersonal?(content: Content): boolean;
  /** The caller may by now have what was withheld: the client needs the full state. */
  seesMore?(): boolean;
  encodeSnapshot(header: ResponseHeaderIn, items: readonly Item[], resync: boolean, more: boolean): Buffer;
  encodeChanges(header: ResponseHeaderIn, content: Content, conflated: boolean): Buffer;
  encodeProgress(header: ResponseHeaderIn, progress: ProgressIn): Buffer;
}
