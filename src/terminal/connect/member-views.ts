/** Collects the status of every member of a cluster. */

import { isDenial, type QuorateError } from '../../base/errors.js';
import type { Connection } from '../../client/connection/connection.js';
import type { EndpointSet } from '../../client/connection/endpoint-set.js';
import { KnownCluster, otherClusterText } from '../../client/connection/known-cluster.js';
import { withoutOperation } from '../../client/connection/operation.js';
import type { ClusterMember, MemberStatus } from '../../client/index.js';
import { QuorateClient } from '../../client/quorate-client.js';
import { DefaultLog } from '../../client/warnings.js';
import { clusterService } from '../../wire/proto/gen/quorate.js';
import type { Servers } from '../call.js';
import { openConnection } from './connect.js';
import { PortProbe } from './port-probe.js';
import { provesQuorum } from './quorum-proof.js';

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
  /** The cluster that responded (known-cluster.ts). */
  readonly cluster?: string | undefined;
  /** True if the member advertises an address that leads to another cluster from this host. It then has no status. */
  readonly isForeign?: boolean;
  /** True if the member has no status here, but has responded at a configured endpoint, such as a tunnel. */
  readonly hasAlias?: boolean;
  /** True if no majority has responded, but this member has confirmed a read with one. */
  readonly provesQuorum?: boolean;
}

/** Addresses that the members of a cluster advertise. They get requests only after they have shown that cluster. */
export interface Learned {
  readonly cluster: KnownCluster;
  readonly addresses: readonly string[];
}

/**
 * Queries every endpoint and, if any responds, all other members of its cluster.
 * @throws QuorateError if every member that responds denies access
 */
export function memberViews(
  servers: Servers,
  timeoutMs: number,
  hash: boolean,
  learned: Learned = { cluster: new KnownCluster(), addresses: [] },
): Promise<MemberView[]> {
  return withLearned(servers, learned, async (client, connection) => {
    const query = (addresses: readonly string[]) => queryAt(client, connection, addresses, timeoutMs, hash);
    const first = [...new Set([...servers.endpoints, ...learned.addresses])];
    const asked = await query(first);
    const responding = asked.find(({ status }) => status);
    const denial = asked.find((view) => view.denial)?.denial;
    if (!responding && denial) throw denial;
    if (!responding) return asked;
    connection.selector.prefer(connection.endpointAt(responding.address));
    const { members } = await client.cluster.members({ timeoutMs }).catch(() => ({ members: [] }));
    const advertised = members.flatMap(({ name, clientAddress }) => (name === '' ? [] : clientAddress));
    connection.endpoints.update([...first, ...advertised], 0);
    const others = await query(advertised.filter((address) => !first.includes(address)));
    const views = merged(members, asked, others);
    if (leaderOf(views) !== undefined) return views;
    return Promise.all(
      views.map(async (view) =>
        view.status?.leaderId && (await provesQuorum(connection, view.address, timeoutMs))
          ? { ...view, provesQuorum: true }
          : view,
      ),
    );
  });
}

/** Returns a view of each member, and of each of the first addresses that adds something to those. */
function merged(
  members: readonly ClusterMember[],
  asked: readonly MemberView[],
  others: readonly MemberView[],
): MemberView[] {
  const started = members.filter(({ name }) => name !== '');
  const views = new Map([...asked, ...others].map((view) => [view.address, view]));
  const alarms = [...views.values()].flatMap(({ status }) => status?.alarms ?? []);
  const isAside = (name: string) => alarms.some(({ kind, member }) => kind === 'aside' && member === name);
  const named = started.map(({ id, name, learner, readReplica, clientAddress: address }) => ({
    status: undefined,
    ...views.get(address),
    address,
    name,
    learner,
    readReplica,
    ...(isAside(name) && !views.get(address)?.status && { steppedAside: true }),
    ...(hasStalledDisk(name, [...views.values()]) && { diskStalled: true }),
    ...(!views.get(address)?.status && asked.some(({ status }) => status?.memberId === id) && { hasAlias: true }),
  }));
  // An endpoint may be an alias of a member's address, or may not belong to any member.
  const seen = new Set(named.filter(({ status }) => status).map(identityOf));
  const rest = asked
    .filter((view) =>
      view.status ? !seen.has(identityOf(view)) : !named.some(({ address }) => address === view.address),
    )
    .map((view) => {
      const member = started.find(({ id }) => id === view.status?.memberId);
      return member?.learner ? { ...view, learner: true, readReplica: member.readReplica } : view;
    });
  const unstarted = members
    .filter(({ name }) => name === '')
    .map(() => ({ address: '', name: undefined, status: undefined }));
  return [...named, ...rest, ...unstarted];
}

/** Member IDs only hash names, so they repeat in other clusters. */
function identityOf({ cluster, status }: MemberView): string {
  return `${cluster}/${status?.memberId}`;
}

/** Consults every member, because a stalled one may not respond. */
export function hasStalledDisk(name: string, views: readonly MemberView[]): boolean {
  return views.some(({ status }) => status?.alarms.some(({ kind, member }) => kind === 'diskstall' && member === name));
}

/** True if the member meets another cluster with the same name, or stays out of one. */
export function hasHistoryAlarm({ alarms }: MemberStatus): boolean {
  return alarms.some(({ kind }) => kind === 'history');
}

/** Queries each of the given endpoints, without discovering other members. */
export async function queryMembers(servers: Servers, timeoutMs: number, hash: boolean): Promise<MemberView[]> {
  if (servers.endpoints.length === 0) return [];
  return withConnection(servers, (client, connection) =>
    queryAt(client, connection, servers.endpoints, timeoutMs, hash),
  );
}

function queryAt(
  client: QuorateClient,
  connection: Connection,
  addresses: readonly string[],
  timeoutMs: number,
  hash: boolean,
): Promise<MemberView[]> {
  const { endpoints } = connection;
  const query = (address: string): Promise<MemberView> => {
    const sentAt = Date.now();
    const probe = new PortProbe(address, timeoutMs);
    return client.cluster
      .status({ endpoint: address, timeoutMs, withStateHash: hash })
      .then(
        (status) => ({ address, name: status.name, status, clockOffsetMs: clockOffset(status, sentAt) }),
        (error: QuorateError) => failedView(address, error, probe),
      )
      .finally(() => probe.close());
  };
  return Promise.all(
    addresses.map(async (address): Promise<MemberView> => {
      let view = await query(address);
      if (view.isLate && (await respondsAtAnotherIp(connection, address, timeoutMs))) view = await query(address);
      if (isForeign(endpoints, address, view.status))
        return { address, name: undefined, status: undefined, failure: otherClusterText, isForeign: true };
      return { ...view, cluster: endpoints.find(address)?.cluster };
    }),
  );
}

const ping = { method: clusterService.listMembers, convert: () => true };

/** Tries the other addresses of a host name. Later requests for the name go to one that has responded. */
function respondsAtAnotherIp(connection: Connection, address: string, timeoutMs: number): Promise<boolean> {
  const others = connection.endpoints.findAll(address).slice(1);
  return Promise.any(others.map((only) => connection.unary(ping, {}, { timeoutMs }, only))).catch(() => false);
}

/** A member that cannot show its lineage is asked for its status anyway, which may reveal another cluster. */
export function isForeign(endpoints: EndpointSet, address: string, status: MemberStatus | undefined): boolean {
  const endpoint = endpoints.find(address);
  if (!endpoint) return false;
  if (!status || endpoints.isConfigured(endpoint) || endpoint.cluster === undefined)
    return endpoint.state === 'foreign';
  return endpoints.cluster.verdictOn(endpoint.cluster) === 'other';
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
function clockOffset({ wallClockMs }: MemberStatus, sentAt: number): number {
  return wallClockMs - Math.min(Math.max(wallClockMs, sentAt), Date.now());
}

/** Sorts members in natural order (n2 before n10), with unnamed members last. */
export function inOrder(members: readonly MemberView[]): MemberView[] {
  const { compare } = new Intl.Collator('en', { numeric: true });
  return members.toSorted(
    (a, b) => Number(!a.name) - Number(!b.name) || compare(a.name ?? a.address, b.name ?? b.address),
  );
}

type Work<T> = (client: QuorateClient, connection: Connection) => Promise<T>;

export function withConnection<T>(servers: Servers, work: Work<T>): Promise<T> {
  return closing(openConnection(servers), work);
}

/** Like withConnection(), for requests to particular members. The caller reports addresses of another cluster. */
export function withLearned<T>(servers: Servers, { cluster, addresses }: Learned, work: Work<T>): Promise<T> {
  const connection = openConnection({ ...servers, log: new DefaultLog([]) }, undefined, {
    membersMs: Number.POSITIVE_INFINITY,
  });
  connection.endpoints.cluster = cluster;
  connection.endpoints.update(addresses, 0);
  return closing(connection, work);
}

async function closing<T>(connection: Connection, work: Work<T>): Promise<T> {
  const client = new QuorateClient(connection);
  try {
    return await work(client, connection);
  } finally {
    await client.close();
  }
}

/** Returns the voters, each once, however many addresses lead to it. */
export function votersOf(members: readonly MemberView[]): MemberView[] {
  const isRepeated = (view: MemberView, at: number) =>
    view.status && view.cluster && members.slice(0, at).some((other) => identityOf(other) === identityOf(view));
  return members.filter((view, at) => view.address !== '' && !view.learner && !view.hasAlias && !isRepeated(view, at));
}

/** Returns a member that has a quorum although no majority responds, as behind a tunnel. */
export function quorumWitness(members: readonly MemberView[]): MemberStatus | undefined {
  return members.find((view) => view.provesQuorum)?.status;
}

/** Returns the leader that a majority of the voters agree on in the same term. */
export function leaderOf(members: readonly MemberView[]): string | undefined {
  const voters = votersOf(members);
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
