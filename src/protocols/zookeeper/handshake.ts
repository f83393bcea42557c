/** The ZooKeeper handshake: a connection's first message, which creates a session or resumes an existing one. */

import { NO_LEASE } from '../../base/ids.js';
import { limits } from '../../base/limits.js';
import { isAbandonedRevision } from '../../core/model/era.js';
import type { JuteReader } from '../../foreign/zookeeper/reader.js';
import { PASSWORD_BYTES } from '../../foreign/zookeeper/records.js';
import type { JuteWriter } from '../../foreign/zookeeper/writer.js';
import type { Caller } from '../../server/call/caller.js';
import type { Shared } from './context.js';
import { hasNoPermissions } from './permissions.js';
import { Session } from './session.js';

export function readHandshake(input: JuteReader) {
  return {
    protocol: input.int(),
    seenZxid: input.long(),
    timeoutMs: input.int(),
    id: input.session(),
    password: Buffer.from(input.bytes() ?? []),
    /** Whether the request had the read-only flag. Older clients neither send it nor expect it in the response. */
    hasReadOnly: input.remaining > 0,
  };
}

export type Handshake = ReturnType<typeof readHandshake>;

/** @param session the session, or undefined if it has expired */
export function writeHandshakeResponse(
  out: JuteWriter,
  { hasReadOnly }: Handshake,
  session: Session | undefined,
): void {
  const { timeoutMs, id, password } = session ?? { timeoutMs: 0, id: NO_LEASE, password: Buffer.alloc(PASSWORD_BYTES) };
  out.begin().int(0).int(timeoutMs).session(id).bytes(password);
  if (hasReadOnly) out.bool(false);
  out.end();
}

/** Waits for a read barrier, so that a client that switches members never sees older data. */
export function catchUp({ calls }: Shared): Promise<void> {
  return new Promise((resolve, reject) => {
    const deadline = performance.now() + limits.zookeeperWaitMs;
    calls.replica.readBarrier(deadline, (error) => (error ? reject(error) : resolve()));
  });
}

/**
 * Creates or resumes a session. Call this after catchUp(). Returns undefined if the client must be told that its
 * session has expired.
 */
export async function openSession(
  { calls: { replica }, renewals }: Shared,
  { id, password, timeoutMs, seenZxid }: Handshake,
  caller: Caller,
): Promise<Session | undefined> {
  if (id === NO_LEASE) {
    const session = new Session(replica, renewals, timeoutMs);
    if (!hasNoPermissions(caller)) await session.establish(caller.userId);
    return session;
  }
  // The client has seen writes that the cluster has lost, as in a restore from backup. Expire its session; ZooKeeper
  // would instead reject the client forever.
  const { revision, era } = replica.machine;
  if (seenZxid > revision || isAbandonedRevision(era, seenZxid)) return undefined;
  const session = new Session(replica, renewals, timeoutMs, id, password);
  return (await session.takeOver()) ? session : undefined;
}
