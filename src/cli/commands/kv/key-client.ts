/** Calls `quorate.v1.KeyService` with the client library's failover, deduplicated retries and resumable watches. */

import type { RpcResponse } from '../../../client/connection/client-call.js';
import type { Connection } from '../../../client/connection/connection.js';
import { reasonOf } from '../../../client/errors.js';
import type { WatchOptions } from '../../../client/watch/events.js';
import { ResumableWatch, type WatchEvent } from '../../../client/watch/resumable-watch.js';
import { Watch } from '../../../client/watch/watch.js';
import {
  type DeleteKeysRequestIn,
  type DeleteKeysResponse,
  type GetKeyResponse,
  type KeyChanges,
  type KeySnapshot,
  keyService,
  type ListKeysRequestIn,
  type ListKeysResponse,
  type PutKeyRequestIn,
  type PutKeyResponse,
  type RawKey,
} from '../../../wire/proto/gen/quorate.js';
import type { Method } from '../../../wire/proto/schema.js';
import { isDenied } from '../../optional-read.js';

export type KeySelection = { readonly key: Buffer } | { readonly prefix: Buffer };

interface KeyChangesEvent {
  readonly kind: 'changes';
  readonly revision: number;
  readonly items: readonly RawKey[];
  readonly conflated: boolean;
}

export type KeyEvent = WatchEvent<RawKey, KeyChangesEvent>;

export class KeyClient {
  constructor(private readonly connection: Connection) {}

  get(key: Buffer): Promise<GetKeyResponse> {
    return this.call(keyService.get, { key });
  }

  /** Returns undefined if the key does not exist. */
  async read(key: Buffer): Promise<Buffer | 'unreadable' | undefined> {
    try {
      return (await this.get(key)).key?.value;
    } catch (error) {
      if (reasonOf(error) === 'KEY_NOT_FOUND') return undefined;
      if (isDenied(error)) return 'unreadable';
      throw error;
    }
  }

  page(request: ListKeysRequestIn): Promise<ListKeysResponse> {
    return this.call(keyService.list, request);
  }

  put(request: PutKeyRequestIn): Promise<PutKeyResponse> {
    return this.call(keyService.put, { ...request, requestId: this.connection.nextRequestId() });
  }

  delete(request: DeleteKeysRequestIn): Promise<DeleteKeysResponse> {
    return this.call(keyService.delete, { ...request, requestId: this.connection.nextRequestId() });
  }

  /** Counts the keys that deleting the prefix would remove. */
  async count(prefix: Buffer): Promise<number> {
    return (await this.call(keyService.delete, { prefix, dryRun: true })).deleted;
  }

  watch(selection: KeySelection, options: WatchOptions): Watch<KeyEvent> {
    const source = new ResumableWatch(this.connection, {
      method: keyService.watch,
      request: (afterRevision) => ({ ...selection, afterRevision }),
      items: ({ keys }: KeySnapshot) => keys,
      changes: (revision, { keys, conflated }: KeyChanges): KeyChangesEvent => ({
        kind: 'changes',
        revision,
        items: keys,
        conflated,
      }),
    });
    return new Watch(source, options);
  }

  private call<Req extends object, Res extends RpcResponse>(
    method: Method<Req, object, object, Res>,
    request: Req,
  ): Promise<Res> {
    return this.connection.unary({ method, convert: (response) => response }, request);
  }
}
