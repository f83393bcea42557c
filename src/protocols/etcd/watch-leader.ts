/** Support for clients that require a leader (`hasleader` metadata, set by the Go client's WithRequireLeader). */
import type { QuorateError } from '../../base/errors.js';
import type { Access, Member } from '../../server/call/access.js';
import type { Running } from '../../server/call/message-stream.js';
import type { StreamingCall } from '../../server/call/streaming-call.js';
import { etcdError } from './errors.js';

/**
 * etcd checks for a leader once per election timeout (one second by default), and ends streams after three failed
 * checks in a row.
 */
const checkIntervalMs = 1_000;
export const leaderGraceMs = 3 * checkIntervalMs;

/**
 * Returns whether the caller requires a leader. Unlike in etcd, a brief election is not an error, because a client that
 * fails over from the dead leader would be rejected again.
 * @throws QuorateError etcd's "no leader" if the caller requires a leader and there has been none for the grace period
 */
export function checkLeader(
  { replica, metadata }: Pick<Access, 'replica' | 'metadata'>,
  graceMs = leaderGraceMs,
): boolean {
  if (metadata.get('hasleader')[0] !== 'true') return false;
  if (isWithoutLeader(replica, graceMs)) throw etcdError('NoLeader');
  return true;
}

type OnLost = (error: QuorateError) => void;

/**
 * Ends the streams that require a leader once this member has had none for the grace period. No timer runs while there
 * are no such streams.
 */
export class LeaderMonitor {
  private readonly streams = new Set<OnLost>();
  private timer: NodeJS.Timeout | undefined;

  constructor(
    private readonly replica: Member,
    private readonly graceMs: number = leaderGraceMs,
  ) {}

  /**
   * Monitors a new stream and fails it if the leader stays lost. cancel() stops the monitoring.
   * @throws QuorateError etcd's "no leader"
   */
  watch(call: Pick<StreamingCall, 'replica' | 'metadata' | 'fail'>): Running {
    if (!checkLeader(call, this.graceMs)) return noop;
    const onLost = call.fail;
    this.streams.add(onLost);
    this.timer ??= setInterval(() => this.check(), Math.min(this.graceMs, checkIntervalMs)).unref();
    return { cancel: () => this.remove(onLost) };
  }

  private remove(onLost: OnLost): void {
    this.streams.delete(onLost);
    if (this.streams.size > 0) return;
    clearInterval(this.timer);
    this.timer = undefined;
  }

  private check(): void {
    if (!isWithoutLeader(this.replica, this.graceMs)) return;
    for (const onLost of [...this.streams]) {
      this.remove(onLost);
      onLost(etcdError('NoLeader'));
    }
  }
}

function isWithoutLeader(replica: Member, graceMs: number): boolean {
  const { leader, leaderContactAgeMs, lag } = replica.status();
  // A leader that this member does not keep up with is of no use to its watchers.
  return (
    (leader === undefined && leaderContactAgeMs >= graceMs) || (lag !== undefined && replica.recency.ageMs >= graceMs)
  );
}

const noop: Running = { cancel() {} };
