/**
 * Checks that no member acts on a state that it knows to be old. Each member runs the production engine of health checks
 * throughout the run, with probes that go nowhere. Whenever one starts, the member must have applied:
 * - everything that was committed before it started, resumed from a long pause, or ended a long time without a leader;
 * - every entry that it has known to be committed for a long time.
 */
import type { Key } from '../../../src/base/ids.js';
import { silentLog } from '../../../src/base/log.js';
import { type Probe, passed } from '../../../src/probes/probe.js';
import type { MemberReplica } from '../../../src/replica/replica.js';
import { HealthChecks } from '../../../src/server/registry/checks/health-checks.js';
import { probeClockOf } from '../clocks.js';
import type { History } from '../history.js';
import { type SimMember, tickMs } from '../members.js';
import type { World } from '../world.js';

const checksPerCluster = 6;
const check = {
  kind: 'tcp',
  host: 'instance.test',
  port: 1,
  intervalMs: 400,
  timeoutMs: 400,
  rise: 1,
  fall: 1,
} as const;
/** The engine runs only the checks that are added to it. */
const instances = { subscribe: () => () => {}, redeliver: () => {}, isCurrent: () => true };
const store = { report: () => {}, isRenewed: () => true, expire: () => {}, deregister: () => {} };

interface Knowledge {
  /** The index that the member must have applied, and why. */
  floor: { readonly index: number; readonly since: string };
  /** The commit indexes that are too recent to be part of the floor. */
  readonly commits: { readonly index: number; readonly at: number }[];
  stepAt: number;
  leaderAt: number;
}

export class OldState {
  private readonly known = new WeakMap<MemberReplica, Knowledge>();
  /** The documented limit, and a tick. */
  private readonly longMs: number;

  constructor(
    private readonly world: World,
    private readonly history: History,
    electionTicks: number,
  ) {
    this.longMs = Math.max(3_000, 3 * electionTicks * tickMs) + tickMs;
  }

  onUp(member: SimMember): void {
    const { replica } = member;
    if (!replica) return;
    const now = member.clock.now();
    const floor = { index: this.history.lastIndex, since: 'before it started' };
    this.known.set(replica, { floor, commits: [], stepAt: now, leaderAt: now });
    const clock = probeClockOf(this.world, member, this.world.random(`probes ${member.id} ${member.runs}`));
    const probe: Probe = {
      run: (done) => {
        this.onProbe(member, replica);
        return clock.after(0, () => done(passed));
      },
      close: () => {},
    };
    const isConnected = replica.isActivePeer.bind(replica);
    const engine = new HealthChecks({ replica, instances, isConnected, log: silentLog, clock, openProbe: () => probe });
    engine.start();
    const pool = { boundary: replica.faults.boundary('health-checks') };
    const state = { status: 'passing', changedAtMs: 0 } as const;
    for (let i = 0; i < checksPerCluster; i++)
      engine.add(`i${i}` as Key, 'alive', { plan: { subject: '', check }, state, store, host: '' }, pool);
  }

  onStep({ replica, clock }: SimMember): void {
    const known = replica && this.known.get(replica);
    if (!known) return;
    const now = clock.now();
    const { leader, commit } = replica.components.consensus.raft.state;
    const raise = (index: number, since: string): void => {
      if (index > known.floor.index) known.floor = { index, since };
    };
    if (now - known.stepAt > this.longMs) raise(this.history.lastIndex, 'before it resumed');
    if (leader === undefined && now - known.leaderAt > this.longMs)
      raise(this.history.lastIndex, 'while it had no leader');
    if (commit > (known.commits.at(-1)?.index ?? known.floor.index)) known.commits.push({ index: commit, at: now });
    for (let [first] = known.commits; first && now - first.at > this.longMs; [first] = known.commits) {
      raise(first.index, 'long ago, as it knows');
      known.commits.shift();
    }
    known.stepAt = now;
    if (leader !== undefined) known.leaderAt = now;
  }

  private onProbe(member: SimMember, replica: MemberReplica): void {
    this.onStep(member);
    const { appliedIndex } = replica.machine;
    const floor = this.known.get(replica)?.floor;
    const acts = `member ${member.id} probes at entry ${appliedIndex}`;
    if (replica.components.applier.installing)
      this.world.violated('old state', `${acts}, while it installs a Raft snapshot`);
    if (floor && appliedIndex < floor.index)
      this.world.violated('old state', `${acts}, but entry ${floor.index} was committed ${floor.since}`);
  }
}
