/** Polls the members of a cluster, each over its own connection. */
import { setTimeout as sleep } from 'node:timers/promises';
import { isDenial } from '../../base/errors.js';
import type { KnownCluster } from '../../client/connection/known-cluster.js';
import { reasonOf } from '../../client/errors.js';
import type { ClusterMember, MemberStatus, QuorateClient } from '../../client/index.js';
import type { Servers } from '../../terminal/call.js';
import { isForeign, withLearned } from '../../terminal/connect/member-views.js';
import { CommandError, CommandExit } from '../../terminal/exit-codes.js';
import { type Health, healthOf } from './health.js';

export const pollMs = 100;
/** The timeout of a status request. A running member responds much sooner. */
const responseTimeoutMs = 2_000;

export class Observer {
  constructor(
    readonly cluster: Pick<QuorateClient['cluster'], 'status' | 'transferLeadership'>,
    readonly members: readonly ClusterMember[],
    /** Returns true if the address has led to another cluster, whose members may have the same IDs. */
    private readonly isForeign: (address: string, status?: MemberStatus) => boolean = () => false,
  ) {}

  /** Returns undefined if the member does not respond. @throws QuorateError if it denies access */
  async statusOf({ id, clientAddress }: ClusterMember): Promise<MemberStatus | undefined> {
    try {
      const status = await this.cluster.status({ endpoint: clientAddress, timeoutMs: responseTimeoutMs });
      return status.memberId === id && !this.isForeign(clientAddress, status) ? status : undefined;
    } catch (error) {
      const reason = reasonOf(error);
      if (reason === undefined || isDenial(reason)) throw error;
      return undefined;
    }
  }

  /** Returns an observer that ignores these members. */
  without(names: readonly string[]): Observer {
    return new Observer(
      this.cluster,
      this.members.filter(({ name }) => !names.includes(name)),
      this.isForeign,
    );
  }

  /**
   * Waits until the cluster has been continuously healthy for `settleMs`.
   * @throws CommandError if it is not healthy at the deadline, which is a performance.now() time
   */
  healthy(deadline: number, settleMs = 0): Promise<Health> {
    return this.until(({ problems }) => problems.length === 0, deadline, settleMs);
  }

  /**
   * Waits until the cluster is healthy, or until one of these members has a stalled disk. No write depends on such a
   * member, so it can be restarted in any state of the cluster.
   */
  readyToRestart(members: readonly ClusterMember[], deadline: number): Promise<Health> {
    const isReady = ({ problems, stalled }: Health) =>
      problems.length === 0 || members.some(({ name }) => stalled.includes(name));
    return this.until(isReady, deadline, 0);
  }

  private async until(holds: (health: Health) => boolean, deadline: number, settleMs: number): Promise<Health> {
    let health: Health | undefined;
    let since: number | undefined;
    for (; ; await sleep(pollMs)) {
      health = await this.poll(health);
      const now = performance.now();
      since = holds(health) ? (since ?? now) : undefined;
      if (since !== undefined && now - since >= settleMs) return health;
      if (since === undefined && now >= deadline)
        throw new CommandError(`the cluster is not healthy: ${health.problems.join(', ')}`, CommandExit.UNAVAILABLE);
    }
  }

  private async poll(earlier: Health | undefined): Promise<Health> {
    const views = this.members.map(async (member) => ({
      name: member.name,
      address: member.clientAddress,
      status: await this.statusOf(member),
      isForeign: this.isForeign(member.clientAddress),
    }));
    return healthOf(await Promise.all(views), earlier);
  }
}

/**
 * Runs `work` with an observer of all members that have ever started.
 * @param cluster the cluster that has listed the members
 */
export function withObserver<T>(
  servers: Servers,
  cluster: KnownCluster,
  members: readonly ClusterMember[],
  work: (observer: Observer) => Promise<T>,
): Promise<T> {
  const started = members.filter(({ name }) => name !== '');
  const addresses = started.map(({ clientAddress }) => clientAddress);
  return withLearned(servers, { cluster, addresses }, (client, { endpoints }) =>
    work(new Observer(client.cluster, started, (address, status) => isForeign(endpoints, address, status))),
  );
}
