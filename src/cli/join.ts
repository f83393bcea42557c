/** Joins a cluster before the member starts: adds the member if necessary, and fetches its ID and the member list. */

import { present } from '../base/assert.js';
import { ExitCode, FatalError, isDenial, QuorateError } from '../base/errors.js';
import { replaceCommand } from '../base/text/history-advice.js';
import { lostQuorumAdvice } from '../base/text/lost-quorum.js';
import { errorMessage } from '../base/thrown.js';
import { type ClusterMember, type ConnectOptions, connect, type QuorateClient } from '../client/index.js';
import type { JoinResult } from '../member/open-member.js';
import { memberIdOf } from '../member/settings/identity.js';
import type { Identity } from '../storage/store.js';
import { causeIn } from '../terminal/session.js';

export interface Newcomer {
  readonly name: string;
  readonly clientAddress: string;
  readonly peerAddress: string;
  readonly stayLearner?: boolean | undefined;
  /** The name in its settings file, if it has one. */
  readonly clusterName?: string | undefined;
}

/** The timeout for checking whether a member is running. A running member responds much sooner. */
const probeMs = 2_000;

const authorityHint =
  '; this member\'s certificate is from a different CA than the cluster\'s: run "quorate invite" or "quorate certs member" with the cluster\'s CA';
const tokenHint =
  '; to join, create a token with "quorate token create join --grant members --ttl 1h --out FILE" and pass it in --token-file, QUORATE_TOKEN_FILE or QUORATE_TOKEN';

/**
 * @param stored the identity in the data directory, or undefined if the directory is empty
 * @param ticket from the join file. If it is denied, the credentials in `cluster` or the environment are tried.
 * @returns undefined if the member was removed from the cluster
 * @throws FatalError if the cluster is unreachable or rejects the member
 */
export async function joinCluster(
  cluster: ConnectOptions & { readonly endpoints: readonly string[] },
  newcomer: Newcomer,
  stored: Identity | undefined,
  ticket?: string,
): Promise<JoinResult | undefined> {
  const { endpoints, tls } = cluster;
  const joinAs = async (options: ConnectOptions) => {
    const client = connect({ ...options, timeoutMs: 30_000 });
    return requestJoin(client, options, newcomer, stored).finally(() => client.close());
  };
  let ticketDenial: QuorateError | undefined;
  try {
    if (ticket === undefined) return await joinAs(cluster);
    return await joinAs({ endpoints, tls, token: ticket }).catch((error: unknown) => {
      if (!isDenied(error)) throw error;
      // Only this reason comes with an explanation of what is wrong with the ticket.
      if (error.reason === 'PERMISSION_DENIED') ticketDenial = error;
      return joinAs(cluster);
    });
  } catch (error) {
    if (error instanceof FatalError) throw error;
    const reason = (isDenied(error) && ticketDenial?.message) || causeIn(errorMessage(error)) + hintFor(error);
    throw new FatalError(`cannot join the cluster at ${endpoints.join(', ')}: ${reason}`, ExitCode.SETTINGS);
  }
}

function isDenied(error: unknown): error is QuorateError {
  return error instanceof QuorateError && isDenial(error.reason);
}

async function requestJoin(
  client: QuorateClient,
  cluster: ConnectOptions,
  newcomer: Newcomer,
  stored: Identity | undefined,
): Promise<JoinResult | undefined> {
  const [{ members }, { id: clusterId, name: clusterName }] = await Promise.all([
    client.cluster.members(),
    client.cluster.identity(),
  ]);
  if (stored && stored.clusterId !== clusterId) throw otherClusterError(newcomer);
  // A member that was only added to a settings file has the ID that its name gives, and has never belonged.
  const listedIds = [clusterName, newcomer.clusterName].map((each = '') => memberIdOf(each, newcomer.name));
  const wasOnlyListed =
    stored && listedIds.includes(stored.memberId) && !members.some(({ id }) => id === stored.memberId);
  const storedId = wasOnlyListed ? undefined : stored?.memberId;
  const named = members.filter(({ name }) => name === newcomer.name);
  const self = named.find(storedId === undefined ? ({ learner }) => learner : ({ id }) => id === storedId);
  if (storedId !== undefined && !self) return undefined;
  const sameName = self ?? named[0];
  if (storedId === undefined && sameName) await assertNotRunning(cluster, sameName);
  if (!self && named.length > 0) throw emptyVoterError(newcomer);
  if (self && (self.clientAddress !== newcomer.clientAddress || self.peerAddress !== newcomer.peerAddress))
    throw addressMismatchError(newcomer, self);
  // Add the member even if it is already listed, because the list may show a change that never commits.
  const added =
    storedId === undefined
      ? await client.cluster.addMember(newcomer, { stayLearner: newcomer.stayLearner ?? false })
      : undefined;
  const after = await client.cluster.members();
  // Match only learners, because the voter being replaced may still have the same name and addresses.
  const { name, clientAddress } = newcomer;
  const listed = after.members.find(
    (each) => each.learner && each.name === name && each.clientAddress === clientAddress,
  );
  const memberId = storedId ?? present(listed ?? added, 'the new member was added').id;
  return { clusterId, memberId, members: after.members };
}

/**
 * Rejects a start with an empty data directory while a member of the same name is running. That is a duplicate, not a
 * member that lost its data.
 * @throws FatalError
 */
export async function assertNotRunning(
  options: Omit<ConnectOptions, 'endpoints'>,
  { name, clientAddress: endpoint }: Pick<Newcomer, 'name' | 'clientAddress'>,
): Promise<void> {
  const client = connect({ ...options, endpoints: [endpoint], timeoutMs: probeMs });
  const isRunning = await client.cluster.status({ endpoint }).then((status) => status.name === name, isDenied);
  await client.close();
  if (!isRunning) return;
  throw new FatalError(
    `${name} is already running at ${endpoint}, and each member needs its own name and join file: use "quorate invite NAME ADDRESS", or another --name`,
    ExitCode.SETTINGS,
  );
}

function hintFor(error: unknown): string {
  if (!(error instanceof QuorateError)) return '';
  if (isDenial(error.reason)) return tokenHint;
  if (error.reason === 'NO_QUORUM') return `; ${lostQuorumAdvice}`;
  return /self.signed|unable to (verify|get)|signature failure/.test(error.message) ? authorityHint : '';
}

function otherClusterError({ name }: Newcomer): FatalError {
  return new FatalError(
    `the data directory of ${name} was created for a cluster with another name: check the addresses to join, or give ${name} a new directory`,
    ExitCode.DATA,
  );
}

function emptyVoterError(newcomer: Newcomer): FatalError {
  return new FatalError(
    `${newcomer.name} is a voter, but its data directory is empty, so it may have lost a vote that it cast. Replace it: ${replaceCommand(newcomer)}; then start it again. That needs a quorum: ${lostQuorumAdvice}`,
    ExitCode.DATA,
  );
}

function addressMismatchError({ name }: Newcomer, { clientAddress, peerAddress }: ClusterMember): FatalError {
  return new FatalError(
    `${name} is registered in the cluster at ${clientAddress} (client) and ${peerAddress} (peer): start it with those addresses, or remove it and join again`,
    ExitCode.SETTINGS,
  );
}
