import type { Bytes } from '../../wire/http/common.js';
import type { KeyDetails } from '../../wire/http/keys.js';
import { api } from '../data/api.js';
import type { StreamEvent } from '../data/stream-messages.js';
import { type Live, useLive } from '../data/use-live.js';
import { keyQuery } from './key-query.js';

/** Keys have no change events, so a key is read again when the store's revision changes or its lease runs down. */
export function useKey(of: Bytes): Live<KeyDetails> {
  const { key, hex } = keyQuery(of);
  const outdates = (event: StreamEvent) =>
    event.name === 'heartbeat' &&
    (event.data.revision !== live.data?.revision || live.data.current.lease !== undefined);
  const live: Live<KeyDetails> = useLive(() => api('GET /key', { key, hex, stale: true }), [key, hex], outdates);
  return live;
}
