/** What a newcomer asks the cluster before it starts: to be added, unless it is a member already; who it is; who the others are. */

import { present } from '../base/assert.js';
import { ExitCode, FatalError, isDenial, QuorateError } from '../base/errors.js';
import { type ClusterMember, type ConnectOptions, connect, type QuorateClient } from '../client/index.js';
import type { Welcome } from '../member/open-member.js';
import { causeIn } from './session.js';

export interface Newcomer {
  readonly name: string;
  readonly clientAddress: string;
  readonly peerAddress: string;
  readonly stayLearner?: boolean | undefined;
}

/** A member that lives answers at once. */
const probeMs = 2_000;

const authorityHint =
  '; the certificates of this member are from another CA than those of that cluster: run "quorate invite" or "quorate certs member" where its CA is';
const tokenHint =
  '; to join, a member needs a token from "quorate token create join --grant members --ttl 1h --out FILE", in --token-file, QUORATE_TOKEN_FILE or QUORATE_TOKEN';

/**
 * @param known the id in its data directory; undefined: that is empty
 * @returns undefined when it was removed from the cluster
 * @throws FatalError when the cluster cannot be asked or does not want it
 */
export async function askToJoin(
  cluster: ConnectOptions & { readonly endpoints: readonly string[] },
  newcomer: Newcomer,
  known: number | undefined,
): Promise<Welcome | undefined> {
  let client: QuorateClient | undefined;
  try {
    client = connect({ ...cluster, timeoutMs: 30_000 });
    return await ask(client, cluster, newcomer, known);
  } catch (error) {
    if (error instanceof FatalError) throw error;
    const why = error instanceof Error ? error.message : String(error);
    throw new FatalError(
      `cannot join the cluster at ${cluster.endpoints.join(', ')}: ${causeIn(why)}${hintFor(error)}`,
      ExitCode.SETTINGS,
    );
  } finally {
    await client?.close();
  }
}

async function ask(
  client: QuorateClient,
  cluster: ConnectOptions,
  newcomer: Newcomer,
  known: number | undefined,
): Promise<Welcome | undefined> {
  const { members } = await client.cluster.members();
  const named = members.filter(({ name }) => name === newcomer.name);
  const self = named.find(known === undefined ? ({ learner }) => learner : ({ id }) => id === known);
  if (known !== undefined && !self) return undefined;
  const namesake = self ?? named[0];
  if (known === undefined && namesake) await refuseRunning(cluster, namesake);
  if (!self && named.length > 0) throw isVoter(newcomer);
  if (self && (self.clientAddress !== newcomer.clientAddress || self.peerAddress !== newcomer.peerAddress))
    throw isElsewhere(newcomer, self);
  // Also one that is on the list is added: the list may show what is not committed yet, and might never be.
  const added =
    known === undefined
      ? await client.cluster.addMember(newcomer, { stayLearner: newcomer.stayLearner ?? false })
      : undefined;
  const [after, { clusterId }] = await Promise.all([client.cluster.members(), client.cluster.status()]);
  // Another may still have its name and addresses: the voter that it replaces.
  const { name, clientAddress } = newcomer;
  const listed = after.members.find(
    (each) => each.learner && each.name === name && each.clientAddress === clientAddress,
  );
  const memberId = known ?? present(listed ?? added, 'a newcomer was added').id;
  return { clusterId, memberId, members: after.members };
}

/** Who starts with an empty directory while a member of its name runs has not lost its data: it is a second one. @throws FatalError */
export async function refuseRunning(
  options: Omit<ConnectOptions, 'endpoints'>,
  { name, clientAddress: endpoint }: Pick<Newcomer, 'name' | 'clientAddress'>,
): Promise<void> {
  const client = connect({ ...options, endpoints: [endpoint], timeoutMs: probeMs });
  const runs = await client.cluster.status({ endpoint }).then(
    (status) => status.name === name,
    (error: unknown) => error instanceof QuorateError && isDenial(error.reason),
  );
  await client.close();
  if (!runs) return;
  throw new FatalError(
    `${name} is running at ${endpoint} already, and a name or join file is for one member: give this one its own ("quorate invite NAME ADDRESS", or --name)`,
    ExitCode.SETTINGS,
  );
}

function hintFor(error: unknown): string {
  if (!(error instanceof QuorateError)) return '';
  if (isDenial(error.reason)) return tokenHint;
  return /self.signed|unable to (verify|get)|signature failure/.test(error.message) ? authorityHint : '';
}

function isVoter({ name, clientAddress, peerAddress }: Newcomer): FatalError {
  return new FatalError(
    `${name} is a voter of the cluster, but its data directory is empty: it may have voted and forgotten it. Replace it: quorate cluster replace ${name} ${name} --client ${clientAddress} --peer ${peerAddress}; then start it again`,
    ExitCode.DATA,
  );
}

function isElsewhere({ name }: Newcomer, { clientAddress, peerAddress }: ClusterMember): FatalError {
  return new FatalError(
    `the cluster knows ${name} at ${clientAddress} (client) and ${peerAddress} (peer): start it there, or remove it and join anew`,
    ExitCode.SETTINGS,
  );
}
