/** The watch of `quorate.v1.ConfigService`. */

import type { Key, Revision } from '../../base/ids.js';
import { prefixRange } from '../../base/ranges.js';
import { KeyPages, type Span } from '../../instances/key-pages.js';
import type { Machine } from '../../machine/machine.js';
import {
  type ConfigVersion,
  configKey,
  configPrefix,
  historyPrefix,
  parseConfigKey,
  parseHistoryKey,
  parseHistoryRecord,
} from '../../model/config-keys.js';
import { need } from '../../model/grant.js';
import type { KeyVersion } from '../../model/key-version.js';
import { checkConfigKey, checkConfigPrefix, checkNamespace, checkRevision } from '../../model/validate.js';
import {
  type DocumentIn,
  type ProgressIn,
  type ResponseHeaderIn,
  type WatchConfigRequest,
  WatchConfigResponse,
} from '../../proto/quorate.js';
import type { Running } from '../../server/message-stream.js';
import type { StreamingCall } from '../../server/streaming-call.js';
import type { KeyRange } from '../../watch/types.js';
import { documentOf, documentSize } from './document.js';
import { checkHeldBack, subscribe } from './subscribe.js';
import { WatchStream } from './watch-stream.js';
import type { News, StateReader, WatchView } from './watch-view.js';

/**
 * Follows a document, a prefix or a namespace until the stream ends.
 * @throws QuorateError INVALID_NAME, INVALID_KEY, INVALID_FIELD
 */
export function watchConfig(request: WatchConfigRequest, call: StreamingCall): Running {
  const { namespace, key, prefix, afterRevision, heldBack } = request;
  checkHeldBack(heldBack);
  checkNamespace(namespace);
  if (key !== undefined) checkConfigKey(key);
  if (prefix !== undefined) checkConfigPrefix(prefix);
  const after = afterRevision === undefined ? undefined : checkRevision(afterRevision, 'after_revision');
  call.require(
    key === undefined ? need.documents('read', namespace, prefix ?? '') : need.document('read', namespace, key),
  );
  const view = key === undefined ? prefixView(namespace, prefix ?? '') : keyView(namespace, key);
  const subject = { kind: 'documents', namespace, selects: view.selects, heldBack } as const;
  return subscribe(call, request.subscriber, subject, new WatchStream(call, view), after);
}

function keyView(namespace: string, key: string): ConfigView {
  // Only versions of this very document: ten digits follow, and ':' comes after the digits.
  const history = historyPrefix(namespace, `${key}/`);
  const range = { key: `${history}0` as Key, end: `${history}:` as Key };
  const document = configKey(namespace, key);
  const span = { key: document, end: `${document}\0` as Key };
  return new ConfigView(`key ${namespace}/${key}`, range, span, (other) => other === key);
}

function prefixView(namespace: string, prefix: string): ConfigView {
  // Each version of a document is a key with all of its metadata, so the history says more than the documents' own keys.
  const history = historyPrefix(namespace, prefix);
  const documents = configPrefix(namespace, prefix);
  return new ConfigView(`prefix ${namespace}/${prefix}`, prefixRange(history), prefixRange(documents), (key) =>
    key.startsWith(prefix),
  );
}

class ConfigView implements WatchView<ConfigVersion, DocumentIn[]> {
  readonly ranges: readonly KeyRange[];
  readonly remembers = false;
  readonly nothing: DocumentIn[] = [];

  constructor(
    readonly selection: string,
    range: KeyRange,
    private readonly span: Span,
    readonly selects: (key: string) => boolean,
  ) {
    this.ranges = [range];
  }

  stateAt(revision: Revision): StateReader<ConfigVersion> {
    return new DocumentReader(this.span, revision);
  }

  heldAt(): undefined {}

  pass(): boolean {
    return true;
  }

  sizeOf(version: ConfigVersion): number {
    return documentSize(version, true);
  }

  forget(): void {}

  remember(): void {}

  nameOf(version: KeyVersion): Key | undefined {
    // A deleted history key is a version too old to be kept: no news about the document.
    if (version.deleted) return undefined;
    const name = parseHistoryKey(version.key);
    return name && this.selects(name.key) ? configKey(name.namespace, name.key) : undefined;
  }

  contentOf(news: Iterable<News>): DocumentIn[] | undefined {
    const documents: DocumentIn[] = [];
    for (const { current } of news)
      if (this.nameOf(current) !== undefined) documents.push(documentOf(parseHistoryRecord(current), true));
    return documents.length > 0 ? documents : undefined;
  }

  encodeSnapshot(header: ResponseHeaderIn, items: readonly ConfigVersion[], resync: boolean, more: boolean): Buffer {
    const documents = items.map((item) => documentOf(item, true));
    return WatchConfigResponse.encode({ header, snapshot: { documents, resync, more } });
  }

  encodeChanges(header: ResponseHeaderIn, documents: DocumentIn[], conflated: boolean): Buffer {
    return WatchConfigResponse.encode({ header, changes: { documents, conflated } });
  }

  encodeProgress(header: ResponseHeaderIn, progress: ProgressIn): Buffer {
    return WatchConfigResponse.encode({ header, progress });
  }
}

/** Documents loaded in one go: each may be a read of the disk. */
const documentsPerRead = 32;
const bytesPerRead = 256 * 1024;
const keysPerPage = 500;

class DocumentReader implements StateReader<ConfigVersion> {
  private readonly pages: KeyPages;
  private keys: readonly KeyVersion[] = [];
  private next = 0;

  constructor(
    span: Span,
    private readonly revision: Revision,
  ) {
    this.pages = new KeyPages([span], revision, { keysOnly: true, pageKeys: keysPerPage, pageBytes: bytesPerRead });
  }

  get done(): boolean {
    return this.next === this.keys.length && this.pages.done;
  }

  read(machine: Machine): readonly ConfigVersion[] {
    if (this.next === this.keys.length) {
      this.keys = this.pages.next(machine);
      this.next = 0;
    }
    const found: ConfigVersion[] = [];
    let bytes = 0;
    while (this.next < this.keys.length && found.length < documentsPerRead && bytes < bytesPerRead) {
      const key = this.keys[this.next++]?.key;
      const name = key === undefined ? undefined : parseConfigKey(key);
      const document = name && machine.config(name.namespace, name.key, this.revision);
      if (!document) continue;
      bytes += document.value.length;
      found.push(document);
    }
    return found;
  }
}
