import { present } from '../../../base/assert.js';
import type { Revision } from '../../../base/ids.js';
import { limits } from '../../../base/limits.js';
import type { StateMachine } from '../../../core/machine/state-machine.js';
import type { KeysResult } from '../../../core/machine/types.js';
import { configKey, configPrefix, parseConfigKey } from '../../../core/model/config-keys.js';
import { checkConsumer } from '../../../core/model/consumer.js';
import { need } from '../../../core/model/grant.js';
import {
  checkConfigPrefix,
  checkLimit,
  checkNamespace,
  checkRevision,
  invalidField,
} from '../../../core/model/validate.js';
import type { Access } from '../../../server/call/access.js';
import { headerOf } from '../../../server/call/header.js';
import type { UnaryCall } from '../../../server/call/unary-call.js';
import { KeyCursor } from '../../../server/paging/key-cursor.js';
import { keysBelow } from '../../../server/paging/walk.js';
import { type DocumentReadScope, versionFor, withReleased } from '../../../server/releases/served-version.js';
import type { DocumentIn, ListConfigRequest, ListConfigResponseIn } from '../../../wire/proto/gen/quorate.js';
import { type PagePosition, pageToken, parsePageToken, readOfPage } from '../page-token.js';
import { documentOf, documentSize } from './document.js';

export const defaultPageSize = 100;

export function onList(request: ListConfigRequest, call: UnaryCall<ListConfigResponseIn>): void {
  const { namespace, prefix } = request;
  checkNamespace(namespace);
  checkConfigPrefix(prefix);
  const pageSize = checkLimit(request.pageSize, 'page_size', defaultPageSize, limits.pageItems);
  const consumer = checkConsumer(request.consumer);
  const mayRead = (key: string) => call.permissions.allows(need.document('read', namespace, key));
  const reading = { namespace, consumer, selects: (key: string) => key.startsWith(prefix) && mayRead(key) };
  const list = `${namespace}/${prefix}`;
  const after = request.pageToken === '' ? undefined : parsePageToken(list, request.pageToken, prefix);
  const wanted = checkRevision(request.revision, 'revision');
  if (after && wanted > 0 && wanted !== after.revision)
    throw invalidField('revision', `must be 0 or ${after.revision}, the revision of the page token`);
  const pinned = after ?? (wanted > 0 ? { revision: wanted } : undefined);
  const all = need.documents('read', namespace, prefix);
  call.require(request.readableOnly ? need.some(all) : all);
  // A revision that this member has not reached may not exist, so waiting for it could only time out.
  const isAhead = !after && wanted > call.machine.revision;
  call.read(isAhead ? request.read : readOfPage(pinned, request.read), (machine) => {
    const revision = pinned?.revision ?? machine.revision;
    const keys = readKeys(call, reading, prefix, after, revision, pageSize);
    const page = new Page(keys, reading, revision, !request.keysOnly, call);
    call.inTurns((current) => {
      if (!page.add(current)) return false;
      const { documents, last } = page;
      const nextPageToken = last === undefined ? '' : pageToken(list, { revision, key: last });
      call.reply({ header: headerOf(call.replica, revision), documents, nextPageToken });
      return true;
    });
  });
}

function readKeys(
  { machine, permissions }: Access,
  reading: DocumentReadScope,
  prefix: string,
  after: PagePosition | undefined,
  revision: Revision,
  limit: number,
): KeysResult {
  const { namespace } = reading;
  const last = after ? configKey(namespace, after.key) : '';
  const selected = keysBelow(configPrefix(namespace, prefix), after && `${last}\0`);
  const stable = new KeyCursor(permissions.readableKeys.intersection(selected), revision).takeMany(machine, limit);
  const keys = withReleased(machine, reading, revision, { ...stable, after: last });
  return { keys: keys.slice(0, limit), more: stable.more || keys.length > limit };
}

/** Builds a page one document at a time, because reading many large values at once would block the event loop. */
class Page {
  readonly documents: DocumentIn[] = [];
  /** Key of the last document on the page, or undefined if this is the final page. */
  last: string | undefined;
  private next = 0;
  private bytes = 0;

  constructor(
    private readonly found: KeysResult,
    private readonly reading: DocumentReadScope,
    private readonly revision: Revision,
    private readonly withValues: boolean,
    private readonly call: Access,
  ) {}

  /** Adds the next document. Returns true when the page is complete. */
  add(machine: StateMachine): boolean {
    const name = this.found.keys[this.next++];
    if (name === undefined) {
      if (!this.found.more) this.last = undefined;
      return true;
    }
    const { key } = present(parseConfigKey(name), 'every key in the range is a document key');
    // The caller may have lost a permission since the keys were read.
    if (!this.reading.selects(key)) {
      this.last = key;
      return false;
    }
    const found = versionFor(machine, this.reading, key, this.revision);
    const version = present(found, 'a key listed at a revision has a document at that revision');
    this.bytes += documentSize(version, this.withValues);
    if (this.documents.length > 0 && this.bytes > limits.pageBytes) return true;
    if (!version.deleted) this.documents.push(documentOf(version, this.withValues, this.call));
    this.last = key;
    return false;
  }
}
