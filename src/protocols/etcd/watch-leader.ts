/** Callers that ask for a member with a leader (`hasleader` in the metadata; the Go client's WithRequireLeader). */
import type { QuorateError } from '../../base/errors.js';
import type { Access, Member } from '../../server/call/access.js';
import type { Running } from '../../server/call/message-stream.js';
import type { StreamingCall } from '../../server/call/streaming-call.js';
import { etcdError } from './errors.js';

/** etcd looks once in an election timeout (one second by default), and ends streams when three looks in a row found no leader. */
const lookMs = 1_000;
export const leaderGraceMs = 3 * lookMs;

/**
 * Whether the caller asks for a leader. An election is no lack of one: etcd refuses new callers during each, and who comes from the leader that has just died
 * would be told to go away once more.
 * @throws QuorateError etcd's "no leader" when it does and there has been none for long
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

/** Ends the streams that need a leader when this member has had none for long. Quiet while there are no such streams. */
export class LeaderMonitor {
  private readonly streams = new Set<OnLost>();
  private timer: NodeJS.Timeout | undefined;

  constructor(
    private readonly replica: Member,
    private readonly graceMs: number = leaderGraceMs,
  ) {}

  /**
   * For a stream that begins: it fails when the leader is lost for long, and not after cancel().
   * @throws QuorateError etcd's "no leader"
   */
  watch(call: Pick<StreamingCall, 'replica' | 'metadata' | 'fail'>): Running {
    if (!checkLeader(call, this.graceMs)) return nothing;
    const onLost = call.fail;
    this.streams.add(onLost);
    this.timer ??= setInterval(() => this.look(), Math.min(this.graceMs, lookMs)).unref();
    return { cancel: () => this.remove(onLost) };
  }

  private remove(onLost: OnLost): void {
    this.streams.delete(onLost);
    if (this.streams.size > 0) return;
    clearInterval(this.timer);
    this.timer = undefined;
  }

  private look(): void {
    if (!isWithoutLeader(this.replica, this.graceMs)) return;
    for (const onLost of [...this.streams]) {
      this.remove(onLost);
      onLost(etcdError('NoLeader'));
    }
  }
}

function isWithoutLeader(replica: Member, graceMs: number): boolean {
  const { leader, leaderContactAgeMs } = replica.status();
  return leader === undefined && leaderContactAgeMs >= graceMs;
}

const nothing: Running = { cancel() {} };
