/**
 * Checks Consul locks: a key has at most one holder, and cannot be acquired during the lock delay after its holder's
 * session ends.
 */
import type { Key, LeaseId } from '../../../src/base/ids.js';
import type { ApplyResult } from '../../../src/core/machine/types.js';
import { lockRoot, sessionRoot } from '../../../src/core/model/consul-keys.js';
import type { KeyVersion } from '../../../src/core/model/key-version.js';
import { parseSession, type SessionRecord } from '../../../src/protocols/consul/sessions/sessions.js';
import type { World } from '../world.js';

export class Locks {
  /** The number of lock acquisitions. */
  acquired = 0;
  private readonly sessions = new Map<string, SessionRecord>();
  private readonly holders = new Map<Key, string>();
  /** By key: the end of its lock delay, in cluster time. */
  private readonly delays = new Map<Key, number>();
  private readonly deadlines = new Map<LeaseId, number>();

  constructor(private readonly world: World) {}

  /** Called the first time any member applies an entry. */
  onApplied({ meta: { clock }, changes, writes }: ApplyResult): void {
    for (const { revision, changes: ofRevision } of changes) {
      const versions = ofRevision.map(({ current }) => current);
      const ended = new Set(versions.filter(isEndOfSession).map(({ key }) => key.slice(sessionRoot.length)));
      for (const version of versions) {
        const { key, deleted } = version;
        if (key.startsWith(sessionRoot) && !deleted)
          this.sessions.set(key.slice(sessionRoot.length), parseSession(version));
        if (!key.startsWith(lockRoot)) continue;
        if (deleted) this.onFree(key, ended, clock);
        else this.onLocked(key, Buffer.from(version.value).toString(), revision, clock);
      }
    }
    for (const write of writes)
      if (write.kind === 'lease' && write.lease) this.deadlines.set(write.id, write.lease.deadline);
  }

  private onLocked(key: Key, session: string, revision: number, clock: number): void {
    const holder = this.holders.get(key);
    if (holder === session) return;
    this.acquired++;
    if (holder !== undefined)
      this.world.violated(
        'locks',
        `${key} passed from ${holder} to ${session} at revision ${revision} without being released`,
      );
    const until = this.delays.get(key) ?? 0;
    if (clock < until)
      this.world.violated('locks', `${session} locked ${key} at ${clock}, but the lock delay lasts until ${until}`);
    this.holders.set(key, session);
  }

  private onFree(key: Key, ended: ReadonlySet<string>, clock: number): void {
    const holder = this.holders.get(key);
    this.holders.delete(key);
    this.delays.delete(key);
    const session = holder === undefined ? undefined : this.sessions.get(holder);
    if (!session || !ended.has(session.id)) return;
    // An expired lease counts as ended at its deadline, even if the expiry was applied later.
    const endedAt = Math.min(clock, this.deadlines.get(session.lease) ?? clock);
    this.delays.set(key, endedAt + session.lockDelayMs);
  }
}

function isEndOfSession({ key, deleted }: KeyVersion): boolean {
  return deleted && key.startsWith(sessionRoot);
}
