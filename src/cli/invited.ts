/** Starts a member from a join file. The first member bootstraps the cluster, and the others join it. */

import { ExitCode, FatalError } from '../base/errors.js';
import { type Address, formatAddress } from '../base/settings/address.js';
import type { Credentials } from '../client/auth/credentials.js';
import type { Joining, JoinResult } from '../member/open-member.js';
import { clusterIdOf, memberIdOf } from '../member/settings/identity.js';
import { type JoinFile, loadJoinFile } from '../member/settings/join-file.js';
import type { Identity } from '../storage/store.js';

export interface InvitedOptions {
  /** The parent of the member's data directory. */
  readonly data: string | undefined;
  readonly settings: string | undefined;
  readonly dns: Address | undefined;
  readonly probes: Address | undefined;
  readonly zookeeper: Address | undefined;
  readonly nacos?: Address | undefined;
  readonly xds?: Address | undefined;
  readonly listen?: string | undefined;
  readonly stayLearner?: boolean | undefined;
}

/** @throws FatalError SETTINGS if the file is not a valid join file */
export function invited(
  file: string,
  { data, settings, dns, probes, zookeeper, nacos, xds, listen, stayLearner }: InvitedOptions,
  credentials: Credentials = {},
): Joining {
  const invitation = { stayLearner, ...loadJoinFile(file) };
  const { name, client, peer, members } = invitation;
  const founds = members.length === 0;
  return {
    newcomer: {
      ...{ name, client, peer, data, joinFile: file, insecure: false, settingsPath: settings },
      dns: dns && formatAddress(dns),
      probes: probes && formatAddress(probes),
      zookeeper: zookeeper && formatAddress(zookeeper),
      nacos: nacos && formatAddress(nacos),
      xds: xds && formatAddress(xds),
    },
    founds,
    requestJoin: (stored) =>
      founds ? bootstrap(invitation, file, stored?.memberId, listen) : join(invitation, credentials, stored),
  };
}

async function join(
  { name, client, peer, members, stayLearner, ticket, cert, key, ca }: JoinFile,
  credentials: Credentials,
  stored: Identity | undefined,
) {
  const { joinCluster: askToJoin } = await import('./join.js');
  return askToJoin(
    { ...credentials, endpoints: members, tls: { cert, key, ca } },
    { name, clientAddress: client, peerAddress: peer, stayLearner },
    stored,
    ticket,
  );
}

async function bootstrap(
  invitation: JoinFile,
  file: string,
  storedId: number | undefined,
  listen: string | undefined,
): Promise<JoinResult> {
  const { cluster, name, client, peer, foundsUntil } = invitation;
  if (storedId === undefined && Date.now() > Date.parse(foundsUntil ?? ''))
    throw new FatalError(
      `${file} could bootstrap a cluster only until ${foundsUntil}, and ${name} has no data: if the cluster exists, replace ${name} in it ("quorate cluster replace"); otherwise create a new file with "quorate invite --bootstrap"`,
      ExitCode.SETTINGS,
    );
  if (storedId === undefined) {
    const { assertNotBootstrapped } = await import('./bootstrap-check.js');
    await assertNotBootstrapped(invitation, file, listen);
  }
  const id = memberIdOf(cluster, name);
  return {
    clusterId: clusterIdOf(cluster),
    memberId: id,
    members: [{ id, name, clientAddress: client, peerAddress: peer }],
  };
}
