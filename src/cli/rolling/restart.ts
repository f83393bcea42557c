/** Restarts members one at a time, and only while all the others are healthy. */
import { setTimeout as sleep } from 'node:timers/promises';
import { errorMessage } from '../../base/thrown.js';
import { reasonOf } from '../../client/errors.js';
import type { ClusterMember, MemberStatus } from '../../client/index.js';
import { CommandError, CommandExit, exitCodeOf } from '../../terminal/exit-codes.js';
import { type Observer, pollMs } from './observer.js';

export interface RollingOptions {
  /** Time allowed for each member to come back and catch up. */
  readonly waitMs: number;
  /**
   * How long the cluster must then stay healthy. This lets clients reconnect, and catches a crash right after startup.
   */
  readonly settleMs: number;
  /** Triggers a member's restart. May return before the member has stopped. */
  restart(member: ClusterMember): Promise<void>;
  report(line: string): void;
}

export interface Restarted {
  readonly name: string;
  /** Empty if the member had stepped aside, and so did not report it. */
  readonly versionBefore: string;
  readonly version: string;
}

/**
 * Members with a stalled disk go first, because they block all other restarts. Learners follow, because they do not
 * affect quorum. The leader goes last, so that leadership moves only once.
 */
export function inRestartOrder(
  members: readonly ClusterMember[],
  leaderId: number | undefined,
  stalled: readonly string[] = [],
): ClusterMember[] {
  const rank = ({ id, name, learner }: ClusterMember): number =>
    stalled.includes(name) ? -1 : Number(!learner) + Number(id === leaderId);
  return [...members].sort((a, b) => rank(a) - rank(b) || a.name.localeCompare(b.name));
}

export class RollingRestart {
  private readonly done: Restarted[] = [];

  constructor(
    private readonly observer: Observer,
    private readonly options: RollingOptions,
  ) {}

  /** @throws CommandError at the first member that fails; the message lists the remaining members */
  async run(members: readonly ClusterMember[]): Promise<readonly Restarted[]> {
    try {
      for (const member of members) this.done.push(await this.step(member));
      return this.done;
    } catch (error) {
      const remaining = members.slice(this.done.length).map(({ name }) => name);
      throw new CommandError(
        `stopped at ${remaining[0]}: ${errorMessage(error)}; fix the problem, then continue with --only ${remaining.join(',')}`,
        exitCodeOf(error),
      );
    }
  }

  private async step(member: ClusterMember): Promise<Restarted> {
    const { report, settleMs } = this.options;
    const { name } = member;
    const { before, stalled } = await this.moveLeadershipAway(member);
    report(`${name}: restarting`);
    const { serverVersion: version } = await this.restart(member, before);
    await this.observer.without(stalled.filter((other) => other !== name)).healthy(this.deadline(), settleMs);
    const versionBefore = before?.serverVersion ?? '';
    const change = before && version !== versionBefore ? ` (was ${versionBefore})` : '';
    report(`${name}: healthy, version ${version}${change}`);
    return { name, versionBefore, version };
  }

  /**
   * Waits until the member can be restarted, and transfers leadership away from it if it is the leader.
   * @returns its status, unless it has stepped aside, and the members with a stalled disk
   */
  private async moveLeadershipAway(
    member: ClusterMember,
  ): Promise<{ before: MemberStatus | undefined; stalled: readonly string[] }> {
    const { observer } = this;
    const deadline = this.deadline();
    const voters = observer.members.filter((other) => other !== member && !other.learner);
    const successor = voters.find(({ name }) => this.done.some((each) => each.name === name)) ?? voters[0];
    for (;;) {
      const { views, stalled } = await observer.readyToRestart([member], deadline);
      const before = views.find(({ status }) => status?.memberId === member.id)?.status;
      // A stalled leader has already tried to hand over.
      if (before?.role !== 'LEADER' || !successor || stalled.includes(member.name)) return { before, stalled };
      this.options.report(`${member.name}: transferring leadership to ${successor.name}`);
      await observer.cluster.transferLeadership(successor.name).catch((error: unknown) => {
        if (reasonOf(error) !== 'TRANSFER_FAILED' || performance.now() >= deadline) throw error;
      });
    }
  }

  /**
   * Returns the status of the new process. The old process may keep responding for a while, and continuing then would
   * take two members down at once.
   */
  private async restart(member: ClusterMember, before: MemberStatus | undefined): Promise<MemberStatus> {
    const askedAt = performance.now();
    const isNew = ({ startedAtMs, wallClockMs }: MemberStatus): boolean =>
      before ? startedAtMs !== before.startedAtMs : wallClockMs - startedAtMs <= performance.now() - askedAt;
    let deadline: number | undefined;
    const ran = this.options.restart(member).finally(() => {
      deadline = this.deadline();
    });
    ran.catch(() => {});
    for (; ; await sleep(pollMs)) {
      const status = await this.observer.statusOf(member);
      if (deadline === undefined) continue;
      await ran;
      if (status && isNew(status)) return status;
      if (performance.now() < deadline) continue;
      throw status
        ? new CommandError('the restart command succeeded, but the member is still the same process')
        : new CommandError('the member did not come back (see its log)', CommandExit.UNAVAILABLE);
    }
  }

  private deadline(): number {
    return performance.now() + this.options.waitMs;
  }
}
