/**
 * Settings of a member that joins a running cluster. Its identity comes from the command line or a join file, and
 * everything else from an optional settings file.
 */
import path from 'node:path';
import { credentialsOfJoinFile, loadJoinFile } from './join-file.js';
import { loadSettings, parseSettings, type Settings } from './settings.js';

export interface JoinOptions {
  readonly name: string;
  /** "host:port" */
  readonly client: string;
  readonly peer: string;
  /** Undefined if the member does not serve DNS. */
  readonly dns?: string | undefined;
  /** Undefined if there is no probe port. */
  readonly probes?: string | undefined;
  /** Undefined if there is no dedicated ZooKeeper port. */
  readonly zookeeper?: string | undefined;
  /** Undefined if the member does not serve Nacos clients. */
  readonly nacos?: string | undefined;
  /** Undefined if the member does not serve xDS. */
  readonly xds?: string | undefined;
  /** Parent of the member's data directory. */
  readonly data: string | undefined;
  readonly insecure: boolean;
  /** Supplies timers, retention, DNS and log settings. Its `members` and `cluster` are ignored. */
  readonly settingsPath: string | undefined;
  /** The join file, which supplies the certificate and the cluster name. */
  readonly joinFile?: string | undefined;
}

/** @throws FatalError SETTINGS */
export function joinSettings(newcomer: JoinOptions): Settings {
  const { name, client, peer, dns, probes, zookeeper, nacos, xds, settingsPath, joinFile } = newcomer;
  const invitation = joinFile === undefined ? undefined : loadJoinFile(joinFile);
  // The settings file may omit fields that the join file provides.
  const defaults = invitation && { cluster: invitation.cluster, members: [{ name, client, peer }], tls: {} };
  const base = settingsPath === undefined ? undefined : loadSettings(settingsPath, defaults);
  const insecure = newcomer.insecure || (base?.insecure ?? false);
  const own = parseSettings(
    JSON.stringify({
      cluster: invitation?.cluster ?? base?.clusterName ?? 'joined',
      members: [{ name, client, peer, dns, probes, zookeeper, nacos, xds }],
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
  if (!base) return { ...own, tls, joinFile };
  const members = own.members.map((member) => ({
    ...member,
    dataDirectory: newcomer.data === undefined ? path.join(base.directory, name) : member.dataDirectory,
  }));
  const { clusterName, clusterId } = own;
  const { notes } = newcomer.data === undefined ? base : own;
  return { ...base, clusterName, clusterId, members, insecure, tls, notes, joinFile };
}
