/** The Watch RPC of `quorate.v1.ConfigService`. */

import type { Key, Revision } from '../../../base/ids.js';
import { limits } from '../../../base/limits.js';
import { prefixRange } from '../../../base/ranges.js';
import type { StateMachine } from '../../../core/machine/state-machine.js';
import type { KeyChange } from '../../../core/machine/types.js';
import {
  type ConfigVersion,
  configKey,
  parseConfigKey,
  parseHistoryKey,
  parseHistoryRecord,
} from '../../../core/model/config-keys.js';
import { bakeOnlyLabel, checkConsumer } from '../../../core/model/consumer.js';
import { need } from '../../../core/model/grant.js';
import type { KeyVersion } from '../../../core/model/key-version.js';
import { releasePrefix } from '../../../core/model/releases/release.js';
import { checkRevision, checkSubscriber } from '../../../core/model/validate.js';
import { WatchReports } from '../../../replica/watch/reports.js';
import type { WatchedDocuments } from '../../../replica/watch/subscriptions.js';
import type { KeyRange } from '../../../replica/watch/types.js';
import type { Running } from '../../../server/call/message-stream.js';
import type { StreamingCall } from '../../../server/call/streaming-call.js';
import { followGrants } from '../../../server/config/reveal.js';
import { KeyPages, type Span } from '../../../server/paging/key-pages.js';
import { canResume, type ServedRecord, withReleaseChanges } from '../../../server/releases/changes.js';
import {
  type DocumentReadScope,
  type ServedVersion,
  versionFor,
  withReleased,
} from '../../../server/releases/served-version.js';
import {
  type DocumentIn,
  type ProgressIn,
  type ReportPace,
  type ResponseHeaderIn,
  type WatchConfigRequest,
  WatchConfigResponse,
} from '../../../wire/proto/gen/quorate.js';
import { subscribe } from '../subscribe.js';
import { WatchStream } from '../watch-stream.js';
import type { KeyUpdate, StateReader, WatchView } from '../watch-view.js';
import { documentOf, documentSize } from './document.js';
import { type ConfigSelection, selectionOf } from './selection.js';

/**
 * Watches specific documents, a prefix or a namespace until the stream ends.
 * @throws QuorateError INVALID_NAME, INVALID_KEY, INVALID_FIELD
 */
export function watchConfig(request: WatchConfigRequest, call: StreamingCall): Running {
  const { namespace, afterRevision, subscriber } = request;
  const selection = selectionOf(request);
  const consumer = checkConsumer(request.consumer);
  const after = afterRevision === undefined ? undefined : checkRevision(afterRevision, 'after_revision');
  if (request.reports) checkSubscriber(subscriber);
  call.require(...selection.needs);
  const reports = request.reports ? new WatchReports(after) : undefined;
  const covered = consumer?.labels[bakeOnlyLabel];
  // A release shows the names and the health of these services.
  const standsFor = covered && call.permissions.allows(need.services('read', covered)) ? covered : undefined;
  const subject: WatchedDocuments = {
    kind: 'documents',
    namespace,
    ...subjectOf(selection),
    consumer,
    reports,
    standsFor,
  };
  const watch = new WatchStream(call, new ConfigView(call, subject, selection), request.progressMs);
  return subscribe(call, subscriber, subject, watch, after);
}

class ConfigView implements WatchView<ConfigVersion, DocumentIn[]> {
  readonly ranges: readonly KeyRange[];
  readonly tracksClientState = false;
  readonly nothing: DocumentIn[] = [];
  readonly selection: string;
  readonly hasGainedAccess: () => boolean;
  private readonly spans: readonly Span[];

  constructor(
    private readonly call: StreamingCall,
    private readonly subject: WatchedDocuments,
    { name, documents, history }: ConfigSelection,
  ) {
    this.selection = subject.reports ? `${name} with pace${subject.consumer ? ' of a consumer' : ''}` : name;
    this.hasGainedAccess = followGrants(call, subject.namespace);
    this.spans = documents;
    this.ranges = subject.consumer ? [...history, prefixRange(releasePrefix(subject.namespace))] : history;
  }

  stateAt(revision: Revision): StateReader<ConfigVersion> {
    return new DocumentReader(this.spans, this.subject, revision);
  }

  canResume(after: Revision): boolean {
    return canResume(this.call.machine, this.subject, after);
  }

  translate(revision: Revision, changes: readonly KeyChange[]): readonly KeyChange[] | undefined {
    return withReleaseChanges(this.call.machine, this.subject, revision, changes);
  }

  clientStateAt(): undefined {}

  sizeOf(version: ConfigVersion): number {
    return documentSize(version, true);
  }

  /** A stored record has the metadata in its value, and a release's record does not. */
  sizeOfChange({ key, value, given }: ServedRecord): number {
    return given ? this.sizeOf(given) : key.length + value.length;
  }

  forget(): void {}

  remember(): void {}

  nameOf(version: KeyVersion): Key | undefined {
    const updates = this.changedVersion(version);
    return updates && configKey(updates.namespace, updates.key);
  }

  contentOf(updates: Iterable<KeyUpdate>): DocumentIn[] | undefined {
    const versions = [...updates].flatMap(({ current }) => this.changedVersion(current) ?? []);
    return versions.length > 0 ? this.documentsOf(versions) : undefined;
  }

  isCallerSpecific(documents: DocumentIn[]): boolean {
    return documents.some(({ secret }) => secret);
  }

  encodeSnapshot(header: ResponseHeaderIn, items: readonly ConfigVersion[], resync: boolean, more: boolean): Buffer {
    const documents = this.documentsOf(items.filter(({ deleted }) => !deleted));
    const deletions = this.documentsOf(items.filter(({ deleted }) => deleted));
    return WatchConfigResponse.encode({ header, snapshot: { documents, deletions, resync, more }, pace: this.pace() });
  }

  encodeChanges(header: ResponseHeaderIn, documents: DocumentIn[], conflated: boolean): Buffer {
    return WatchConfigResponse.encode({ header, changes: { documents, conflated }, pace: this.pace() });
  }

  encodeProgress(header: ResponseHeaderIn, progress: ProgressIn): Buffer {
    return WatchConfigResponse.encode({ header, progress, pace: this.pace() });
  }

  private documentsOf(versions: readonly ServedVersion[]): DocumentIn[] {
    return versions.map((version) => documentOf(version, true, this.call));
  }

  private changedVersion(record: ServedRecord): ServedVersion | undefined {
    if (record.given) return record.given;
    // Deleting a history key only prunes an old version. The document itself has not changed.
    if (record.deleted) return undefined;
    const name = parseHistoryKey(record.key);
    if (!name || !this.subject.selects(name.key)) return undefined;
    const version = parseHistoryRecord(record);
    return version.release === undefined && !version.forgotten ? version : undefined;
  }

  private pace(): ReportPace | undefined {
    const { call, subject } = this;
    if (!subject.reports) return undefined;
    return {
      spreadMs: Math.floor(call.replica.subscribers.all.size * limits.reportSpreadMs),
      // Consumers send periodic reports even when no canary release is running. Canary analysis uses those request
      // counts as its baseline when a step has no control group.
      everyMs: subject.consumer ? limits.reportEveryMs : 0,
    };
  }
}

/** Documents loaded per batch. Each one may require a disk read. */
const documentsPerRead = 32;
const bytesPerRead = 256 * 1024;
const keysPerPage = 500;

class DocumentReader implements StateReader<ConfigVersion> {
  private readonly pages: KeyPages;
  private keys: readonly Key[] = [];
  private next = 0;
  /** The last key of the pages read so far. */
  private after = '';

  constructor(
    spans: readonly Span[],
    private readonly reading: DocumentReadScope,
    private readonly revision: Revision,
  ) {
    this.pages = new KeyPages(spans, revision, { keysOnly: true, pageKeys: keysPerPage, pageBytes: bytesPerRead });
  }

  get done(): boolean {
    return this.next === this.keys.length && this.pages.done;
  }

  read(machine: StateMachine, maxBytes = bytesPerRead): readonly ConfigVersion[] {
    if (this.next === this.keys.length) this.nextPage(machine);
    const found: ConfigVersion[] = [];
    let bytes = 0;
    while (this.next < this.keys.length && found.length < documentsPerRead && bytes < maxBytes) {
      const key = this.keys[this.next++];
      const name = key === undefined ? undefined : parseConfigKey(key);
      const document = name && versionFor(machine, this.reading, name.key, this.revision);
      if (!document) continue;
      bytes += document.value.length;
      found.push(document);
    }
    return found;
  }

  private nextPage(machine: StateMachine): void {
    const keys = this.pages.next(machine).map(({ key }) => key);
    this.keys = withReleased(machine, this.reading, this.revision, { keys, after: this.after, more: !this.pages.done });
    this.after = keys.at(-1) ?? this.after;
    this.next = 0;
  }
}

/** The subject outlives its watch, so its functions must not capture the call. */
function subjectOf({ name, selects }: ConfigSelection): Pick<WatchedDocuments, 'selects' | 'selection'> {
  return { selects, selection: () => name };
}
