/** Collects the status of every member of a cluster. */

import { isDenial, type QuorateError } from '../../base/errors.js';
import type { Connection } from '../../client/connection/connection.js';
import { withoutOperation } from '../../client/connection/operation.js';
import type { ClusterMember, MemberStatus } from '../../client/index.js';
import { QuorateClient } from '../../client/quorate-client.js';
import type { Servers } from '../call.js';
import { openConnection } from './connect.js';
import { PortProbe } from './port-probe.js';

export const lateAdvice =
  'likely causes are a CPU quota or a busy host, a burst of TLS handshakes and logins, as after a failover, or a suspended process. "quorate doctor --timeout 30s" shows what a member is short of';

/** A member and, if it responded, its status. */
export interface MemberView {
  /** Empty if the member never started, in which case only its peer address is known. */
  readonly address: string;
  readonly name: string | undefined;
  readonly status: MemberStatus | undefined;
  readonly learner?: boolean;
  readonly readReplica?: boolean | undefined;
  /** True if the other members report that it has stepped aside. It then accepts no gRPC connections. */
  readonly steppedAside?: boolean;
  /** True if any member reports that this member's disk is not completing writes. */
  readonly diskStalled?: boolean;
  /** Why the status request failed, if it did. */
  readonly failure?: string;
  /** True if the member accepts connections, but did not respond in time or was too overloaded to. */
  readonly isLate?: boolean;
  /** A lower bound on the member's clock skew relative to this host. Negative if its clock is behind. */
  readonly clockOffsetMs?: number | undefined;
  /** Set if the member is running but denied the status request. */
  readonly denial?: QuorateError | undefined;
}

/**
 * Queries every endpoint and, if any responds, all other members of its cluster.
 * @throws QuorateError if every member that responds denies access
 */
export async function memberViews(servers: Servers, timeoutMs: number, hash: boolean): Promise<MemberView[]> {
  const { endpoints } = servers;
  const asked = await queryMembers(servers, timeoutMs, hash);
  const responding = asked.filter(({ status }) => status).map(({ address }) => address);
  const denial = asked.find((view) => view.denial)?.denial;
  if (responding.length === 0 && denial) throw denial;
  if (responding.length === 0) return asked;
  const members = await knownMembers({ ...servers, endpoints: responding }, timeoutMs);
  const started = members.filter(({ name }) => name !== '');
  const remaining = started.map(({ clientAddress }) => clientAddress).filter((address) => !endpoints.includes(address));
  const others = await queryMembers({ ...servers, endpoints: remaining }, timeoutMs, hash);
  const views = new Map([...asked, ...others].map((view) => [view.address, view]));
  const alarms = [...views.values()].flatMap(({ status }) => status?.alarms ?? []);
  const isAside = (name: string) => alarms.some(({ kind, member }) => kind === 'aside' && member === name);
  const named = started.map(({ name, learner, readReplica, clientAddress: address }) => ({
    status: undefined,
    ...views.get(address),
    address,
    name,
    learner,
    readReplica,
    ...(isAside(name) && !views.get(address)?.status && { steppedAside: true }),
    ...(hasStalledDisk(name, [...views.values()]) && { diskStalled: true }),
  }));
  // An endpoint may be an alias of a member's address, or may not belong to any member.
  const seen = new Set(named.flatMap(({ status }) => status?.memberId ?? []));
  const rest = asked.filter(({ address, status }) =>
    status ? !seen.has(status.memberId) : !named.some((member) => member.address === address),
  );
  const unstarted = members
    .filter(({ name }) => name === '')
    .map(() => ({ address: '', name: undefined, status: undefined }));
  return [...named, ...rest, ...unstarted];
}

/** Consults every member, because a stalled one may not respond, and older versions do not know the alarm. */
export function hasStalledDisk(name: string, views: readonly MemberView[]): boolean {
  return views.some(({ status }) => status?.alarms.some(({ kind, member }) => kind === 'diskstall' && member === name));
}

/** True if the member meets another cluster with the same name, or stays out of one. */
export function hasHistoryAlarm({ alarms }: MemberStatus): boolean {
  return alarms.some(({ kind }) => kind === 'history');
}

/** Queries each of the given endpoints, without discovering other members. */
export async function queryMembers(servers: Servers, timeoutMs: number, hash: boolean): Promise<MemberView[]> {
  const { endpoints: addresses } = servers;
  if (addresses.length === 0) return [];
  return withConnection(servers, (client) =>
    Promise.all(
      addresses.map(async (address) => {
        const sentAt = Date.now();
        const probe = new PortProbe(address, timeoutMs);
        const asked = client.cluster.status({ endpoint: address, timeoutMs, withStateHash: hash });
        return asked
          .then(
            (status) => ({ address, name: status.name, status, clockOffsetMs: clockOffset(status, sentAt) }),
            (error: QuorateError) => failedView(address, error, probe),
          )
          .finally(() => probe.close());
      }),
    ),
  );
}

async function failedView(address: string, error: QuorateError, probe: PortProbe): Promise<MemberView> {
  const isLate = error.reason === 'OVERLOADED' || (isTimeout(error) && (await probe.accepts));
  const denial = isDenial(error.reason) ? error : undefined;
  return {
    address,
    name: undefined,
    status: undefined,
    failure: withoutOperation(error),
    denial,
    ...(isLate && { isLate }),
  };
}

/** With a long deadline, the timeout for connecting comes first. */
function isTimeout({ reason, message }: QuorateError): boolean {
  return reason === 'DEADLINE_EXCEEDED' || (reason === 'UNREACHABLE' && message.includes('no response'));
}

/** The member read its clock between the request and now, so only skew beyond that interval is certain. */
function clockOffset({ wallClockMs }: MemberStatus, sentAt: number): number | undefined {
  return wallClockMs === 0 ? undefined : wallClockMs - Math.min(Math.max(wallClockMs, sentAt), Date.now());
}

/** Sorts members in natural order (n2 before n10), with unnamed members last. */
export function inOrder(members: readonly MemberView[]): MemberView[] {
  const { compare } = new Intl.Collator('en', { numeric: true });
  return members.toSorted(
    (a, b) => Number(!a.name) - Number(!b.name) || compare(a.name ?? a.address, b.name ?? b.address),
  );
}

async function knownMembers(servers: Servers, timeoutMs: number): Promise<readonly ClusterMember[]> {
  return withConnection(servers, async (client) => {
    const { members } = await client.cluster.members({ timeoutMs });
    return members;
  }).catch(() => []);
}

export async function withConnection<T>(
  servers: Servers,
  work: (client: QuorateClient, connection: Connection) => Promise<T>,
): Promise<T> {
  const connection = openConnection(servers);
  const client = new QuorateClient(connection);
  try {
    return await work(client, connection);
  } finally {
    await client.close();
  }
}

/** Returns the leader that a majority of the voters agree on in the same term. */
export function leaderOf(members: readonly MemberView[]): string | undefined {
  const voters = members.filter(({ address, learner }) => address !== '' && !learner);
  const votes = new Map<string, number>();
  for (const { status } of voters) {
    if (!status?.leaderId) continue;
    const vote = `${status.term}/${status.leaderId}`;
    const count = (votes.get(vote) ?? 0) + 1;
    if (count > voters.length / 2) return status.leaderName;
    votes.set(vote, count);
  }
  return undefined;
}
