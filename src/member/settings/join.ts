/** The settings of a member that joins a running cluster: who it is from the command line or a join file, all else from a settings file, if there is one. */
import path from 'node:path';
import { credentialsOfJoinFile, invitationIn } from './join-file.js';
import { loadSettings, parseSettings, type Settings } from './settings.js';

export interface Newcomer {
  readonly name: string;
  /** "host:port" */
  readonly client: string;
  readonly peer: string;
  /** Undefined: it answers no DNS queries. */
  readonly dns?: string | undefined;
  /** Undefined: there is no port for probes. */
  readonly probes?: string | undefined;
  /** Undefined: ZooKeeper's clients have no port of their own. */
  readonly zookeeper?: string | undefined;
  /** Directory that its own data directory is made in. */
  readonly data: string | undefined;
  readonly insecure: boolean;
  /** For timers, retention, DNS and log; its members and its cluster do not count. */
  readonly settingsPath: string | undefined;
  /** Where its certificate is, and the name of its cluster. */
  readonly joinFile?: string | undefined;
}

/** @throws FatalError SETTINGS */
export function joinSettings(newcomer: Newcomer): Settings {
  const { name, client, peer, dns, probes, zookeeper, settingsPath, joinFile } = newcomer;
  const invitation = joinFile === undefined ? undefined : invitationIn(joinFile);
  // Settings need not repeat what a join file says.
  const assumed = invitation && { cluster: invitation.cluster, members: [{ name, client, peer }], tls: {} };
  const base = settingsPath === undefined ? undefined : loadSettings(settingsPath, assumed);
  const insecure = newcomer.insecure || (base?.insecure ?? false);
  const own = parseSettings(
    JSON.stringify({
      cluster: invitation?.cluster ?? base?.clusterName ?? 'joined',
      members: [{ name, client, peer, dns, probes, zookeeper }],
      data: newcomer.data ?? 'data',
      insecure,
      ...((invitation || base?.tls) && { tls: {} }),
    }),
    path.resolve('the command line'),
  );
  const tls = own.tls && {
    ...own.tls,
    ...base?.tls,
    ...(joinFile !== undefined && { credentialsOf: () => credentialsOfJoinFile(joinFile) }),
  };
  if (!base) return { ...own, tls };
  const members = own.members.map((member) => ({
    ...member,
    dataDirectory: newcomer.data === undefined ? path.join(base.directory, name) : member.dataDirectory,
  }));
  const { clusterName, clusterId } = own;
  const { notes } = newcomer.data === undefined ? base : own;
  return { ...base, clusterName, clusterId, members, insecure, tls, notes };
}
