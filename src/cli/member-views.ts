/** What all members of a cluster say of themselves. */

import { isDenial, type QuorateError } from '../base/errors.js';
import type { ClusterMember, MemberStatus, QuorateClient } from '../client/index.js';
import type { Servers } from './call.js';
import { connect } from './connect/connect.js';

/** A member that lives answers at once; only the state hash of a large state takes longer. */
export const probeMs = 2_000;

/** A member, and what it said if it answered. */
export interface MemberView {
  /** Empty: it was never started, and is known by its peer address alone. */
  readonly address: string;
  readonly name: string | undefined;
  readonly status: MemberStatus | undefined;
  readonly learner?: boolean;
  /** Why it did not answer, if it was asked. */
  readonly failure?: string;
  /** How far its clock is at least ahead of this machine's; negative: behind. */
  readonly clockOffsetMs?: number | undefined;
  /** It lives, but does not tell this caller. */
  readonly denial?: QuorateError | undefined;
}

/** Asks every endpoint, and if one answers, every further member of its cluster. @throws QuorateError when all that answer deny it */
export async function memberViews(servers: Servers, timeoutMs: number, hash: boolean): Promise<MemberView[]> {
  const { endpoints } = servers;
  const asked = await askMembers(servers, timeoutMs, hash);
  const answering = asked.filter(({ status }) => status).map(({ address }) => address);
  const denial = asked.find((view) => view.denial)?.denial;
  if (answering.length === 0 && denial) throw denial;
  if (answering.length === 0) return asked;
  const members = await knownMembers({ ...servers, endpoints: answering }, timeoutMs);
  const started = members.filter(({ name }) => name !== '');
  const further = started.map(({ clientAddress }) => clientAddress).filter((address) => !endpoints.includes(address));
  const others = await askMembers({ ...servers, endpoints: further }, timeoutMs, hash);
  const views = new Map([...asked, ...others].map((view) => [view.address, view]));
  const named = started.map(({ name, learner, clientAddress: address }) => ({
    status: undefined,
    ...views.get(address),
    address,
    name,
    learner,
  }));
  // An endpoint may be another name of a member's address, or of no member at all.
  const seen = new Set(named.flatMap(({ status }) => status?.memberId ?? []));
  const rest = asked.filter(({ address, status }) =>
    status ? !seen.has(status.memberId) : !named.some((member) => member.address === address),
  );
  const unstarted = members
    .filter(({ name }) => name === '')
    .map(() => ({ address: '', name: undefined, status: undefined }));
  return [...named, ...rest, ...unstarted];
}

/** The endpoints alone, each by itself. */
export async function askMembers(servers: Servers, timeoutMs: number, hash: boolean): Promise<MemberView[]> {
  const { endpoints: addresses } = servers;
  if (addresses.length === 0) return [];
  return withConnection(servers, (client) =>
    Promise.all(
      addresses.map(async (address) => {
        const askedAt = Date.now();
        const asked = client.cluster.status({ endpoint: address, timeoutMs, withStateHash: hash });
        return asked.then(
          (status) => ({ address, name: status.name, status, clockOffsetMs: clockOffset(status, askedAt) }),
          (error: QuorateError) => ({
            address,
            name: undefined,
            status: undefined,
            failure: error.message,
            denial: isDenial(error.reason) ? error : undefined,
          }),
        );
      }),
    ),
  );
}

/** It read its clock between the question and now, so only what lies outside of that time is certain. */
function clockOffset({ wallClockMs }: MemberStatus, askedAt: number): number | undefined {
  return wallClockMs === 0 ? undefined : wallClockMs - Math.min(Math.max(wallClockMs, askedAt), Date.now());
}

/** n2 before n10, and those without a name last. */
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

export async function withConnection<T>(servers: Servers, work: (client: QuorateClient) => Promise<T>): Promise<T> {
  const client = connect(servers);
  try {
    return await work(client);
  } finally {
    await client.close();
  }
}

/** The leader that more than half of the voters name, in one and the same term. */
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
