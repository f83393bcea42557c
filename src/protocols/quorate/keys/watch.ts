/** The Watch RPC of `quorate.v1.KeyService`. */
import type { Key, Revision } from '../../../base/ids.js';
import { type Names, namesBelow, need } from '../../../core/model/grant.js';
import type { KeyVersion } from '../../../core/model/key-version.js';
import { checkRevision } from '../../../core/model/validate.js';
import type { KeyRange } from '../../../replica/watch/types.js';
import type { Running } from '../../../server/call/message-stream.js';
import type { StreamingCall } from '../../../server/call/streaming-call.js';
import { KeyPages, type Span } from '../../../server/paging/key-pages.js';
import {
  type ProgressIn,
  type RawKeyIn,
  type ResponseHeaderIn,
  type WatchKeysRequest,
  WatchKeysResponse,
} from '../../../wire/proto/gen/quorate.js';
import { WatchStream } from '../watch-stream.js';
import type { KeyUpdate, StateReader, WatchView } from '../watch-view.js';
import { keysWith, rawKeyOf, selectionOf, spansOf } from './raw-key.js';

const page = { keysOnly: false, pageKeys: 100, pageBytes: 256 * 1024 };
/** An upper bound on an encoded key's size, apart from the key and value. */
const overheadBytes = 64;

export function watchKeys(request: WatchKeysRequest, call: StreamingCall): Running {
  const { key, isPrefix } = selectionOf(request);
  const { afterRevision } = request;
  const after = afterRevision === undefined ? undefined : checkRevision(afterRevision, 'after_revision');
  const names: Names = isPrefix ? namesBelow(key) : { key };
  call.require(need.keys('read', names.key, names.end));
  return new WatchStream(call, new KeyView(key, isPrefix), request.progressMs).start(after);
}

class KeyView implements WatchView<KeyVersion, RawKeyIn[]> {
  readonly ranges: readonly KeyRange[];
  readonly selection: string;
  readonly tracksClientState = false;
  readonly nothing: RawKeyIn[] = [];
  private readonly spans: readonly Span[];

  constructor(key: Key, isPrefix: boolean) {
    this.spans = isPrefix ? spansOf(keysWith(key)) : [{ key, end: `${key}\0` as Key }];
    this.ranges = isPrefix ? this.spans : [{ key, end: undefined }];
    // Streams with equal ranges get the same changes, and the encoding depends on nothing else.
    this.selection = 'raw keys';
  }

  stateAt(revision: Revision): StateReader<KeyVersion> {
    const pages = new KeyPages(this.spans, revision, page);
    return {
      get done() {
        return pages.done;
      },
      read: (machine) => pages.next(machine),
    };
  }

  clientStateAt(): undefined {}

  sizeOf({ key, value }: KeyVersion): number {
    return key.length + value.length + overheadBytes;
  }

  sizeOfChange(version: KeyVersion): number {
    return this.sizeOf(version);
  }

  forget(): void {}

  remember(): void {}

  nameOf({ key }: KeyVersion): Key {
    return key;
  }

  contentOf(updates: Iterable<KeyUpdate>): RawKeyIn[] | undefined {
    const keys = Array.from(updates, ({ current }) => rawKeyOf(current));
    return keys.length > 0 ? keys : undefined;
  }

  encodeSnapshot(header: ResponseHeaderIn, items: readonly KeyVersion[], resync: boolean, more: boolean): Buffer {
    return WatchKeysResponse.encode({ header, snapshot: { keys: items.map((each) => rawKeyOf(each)), resync, more } });
  }

  encodeChanges(header: ResponseHeaderIn, keys: RawKeyIn[], conflated: boolean): Buffer {
    return WatchKeysResponse.encode({ header, changes: { keys, conflated } });
  }

  encodeProgress(header: ResponseHeaderIn, progress: ProgressIn): Buffer {
    return WatchKeysResponse.encode({ header, progress });
  }
}
