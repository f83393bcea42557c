/** The peer handshake, which is sent as call metadata, and the receiver's decision whether to accept it. */
import type { ClusterId, MemberId } from '../../base/ids.js';
import { FIRST_LEVEL, MIN_LEVEL } from '../../base/levels.js';
import { twoClustersGuide } from '../../base/text/history-advice.js';
import type { Metadata } from '../../net/grpc/call.js';
import {
  areSeparateClusters,
  type ClusterHistory,
  historyText,
  lineagesDiffer,
  mayExchange,
  parseHistory,
} from './history.js';
import type { ProcessRun } from './runs.js';
import { parseSummary, type Summary, summaryMetadata } from './summary.js';
import type { PeerStatus } from './transport.js';

export interface Handshake extends PeerStatus {
  /** The feature level that the sender requires: the cluster's as far as it knows, and at least its minimum. */
  readonly level: number;
  readonly clusterId: ClusterId;
  /** Set in a cluster that was restored from a backup. See Era.restoreId. */
  readonly restoreId?: number | undefined;
  readonly from: MemberId;
  readonly to: MemberId;
  /** Identifies the sender's process. It increases with every restart. */
  readonly incarnation: number;
  /** The sender's peer address as "host:port", or empty if not given. */
  readonly address: string;
  /** The term and log index that the sender's previous process reached, according to its data directory. */
  readonly lastRun?: ProcessRun | undefined;
  readonly summary?: Summary | undefined;
}

/** The receiver's state that decides whether a handshake is accepted. */
export interface HandshakeReceiver {
  readonly clusterId: ClusterId;
  readonly restoreId?: number | undefined;
  readonly history?: ClusterHistory | undefined;
  /** If the receiver has no history: the one that it has found at the caller's address. */
  readonly expected?: ClusterHistory | undefined;
  readonly id: MemberId;
  /** The cluster's feature level as the receiver knows it, and the highest level that the receiver supports. */
  readonly level: number;
  readonly maxLevel: number;
  isPeer(id: MemberId): boolean;
  /** False if the sender's certificate identifies a different member. */
  isCertified(id: MemberId): boolean;
  /** True if the member was removed, which is permanent. */
  isRemoved(id: MemberId): boolean;
  nameOf(id: MemberId): string;
}

/** Why a stream is rejected. `cause` groups log lines, and `message` is shown to operators on both sides. */
export interface HandshakeRejection {
  readonly cause:
    | 'handshake'
    | 'version'
    | 'own version'
    | 'cluster'
    | 'restore'
    | 'history'
    // One side has no data yet, and calls again once it has learned more.
    | 'undecided'
    | 'addressee'
    | 'sender'
    | 'removed'
    | 'certificate'
    | 'incarnation';
  readonly message: string;
}

const names = {
  level: 'quorate-protocol',
  clusterId: 'quorate-cluster',
  from: 'quorate-from',
  to: 'quorate-to',
  incarnation: 'quorate-incarnation',
} as const;
const FOUNDED = 'quorate-founded';
const RECOVERING = 'quorate-recovering';
const ADDRESS = 'quorate-address';
const MAX_LEVEL = 'quorate-level';
const FORMAT = 'quorate-format';
const QUOTA = 'quorate-quota';
const REMOVED = 'quorate-removed';
const DUPLICATE = 'quorate-duplicate';
const LAST_RUN = 'quorate-last-run';
/** A restored member sends its cluster ID here, and its restore ID in the cluster ID's place. */
const RESTORED_CLUSTER = 'quorate-restored-cluster';
const SUPERSEDED = 'quorate-superseded';
const HISTORY = 'quorate-history';
const CAUSE = 'quorate-rejection';

/** Outgoing metadata, by key. */
export type SentMetadata = Readonly<Record<string, string>>;

export function handshakeMetadata(handshake: Handshake): SentMetadata {
  const named = entriesOf(names).map(([field, name]) => [name, String(handshake[field])]);
  const optional = {
    [ADDRESS]: handshake.address,
    ...lastRunMetadata(handshake.lastRun),
    ...summaryMetadata(handshake.summary),
  };
  const { clusterId, restoreId } = handshake;
  const restored = restoreId && { [names.clusterId]: String(restoreId), [RESTORED_CLUSTER]: String(clusterId) };
  return { ...statusMetadata(handshake), ...Object.fromEntries(named), ...optional, ...(restored || {}) };
}

/** Returns undefined if the metadata is not a peer handshake. */
export function parseHandshake(metadata: Metadata): Handshake | undefined {
  const read = { level: 0, clusterId: 0, from: 0, to: 0, incarnation: 0 };
  for (const [field, name] of entriesOf(names)) {
    const value = integerIn(metadata, name);
    if (value === undefined) return undefined;
    read[field] = value;
  }
  const restoredCluster = integerIn(metadata, RESTORED_CLUSTER);
  return {
    ...read,
    clusterId: (restoredCluster ?? read.clusterId) as ClusterId,
    ...(restoredCluster !== undefined && { restoreId: read.clusterId }),
    from: read.from as MemberId,
    to: read.to as MemberId,
    ...parsePeerStatus(metadata),
    address: String(metadata.get(ADDRESS)[0] ?? ''),
    lastRun: parseLastRun(metadata),
    summary: parseSummary(metadata),
  };
}

function integerIn(metadata: Metadata, name: string): number | undefined {
  const [text] = metadata.get(name);
  const isValid = typeof text === 'string' && /^\d{1,16}$/.test(text) && Number.isSafeInteger(Number(text));
  return isValid ? Number(text) : undefined;
}

/** The metadata that the receiver responds with when it accepts a stream. */
export function statusMetadata(status: PeerStatus): SentMetadata {
  const { bootstrapped, recovering, history, maxLevel, format, quota } = status;
  const flags = { [FOUNDED]: bootstrapped ? '1' : '0', [RECOVERING]: recovering ? '1' : '0' };
  const versions = { [MAX_LEVEL]: String(maxLevel), [FORMAT]: String(format) };
  const optional = {
    ...(quota !== undefined && { [QUOTA]: String(quota) }),
    ...(history && { [HISTORY]: historyText(history) }),
  };
  return { ...flags, ...versions, ...optional };
}

export function parsePeerStatus(metadata: Metadata): PeerStatus {
  const levelIn = (name: string): number => {
    const [text] = metadata.get(name);
    return typeof text === 'string' && /^\d{1,9}$/.test(text) ? Number(text) : FIRST_LEVEL;
  };
  const [quota] = metadata.get(QUOTA);
  const history = parseHistory(metadata.get(HISTORY)[0]);
  return {
    bootstrapped: metadata.get(FOUNDED)[0] === '1',
    recovering: metadata.get(RECOVERING)[0] === '1',
    ...(history && { history }),
    maxLevel: levelIn(MAX_LEVEL),
    format: levelIn(FORMAT),
    ...(typeof quota === 'string' && /^\d{1,15}$/.test(quota) && { quota: Number(quota) }),
  };
}

/** The receiver's own state, which it sends when it rejects a member of a cluster with the same name. */
export interface RejectionDetails {
  readonly cause: string;
  readonly status: PeerStatus;
  readonly summary?: Summary | undefined;
}

export function rejectionMetadata({ cause, status, summary }: RejectionDetails): Record<string, Buffer> {
  const texts = { [CAUSE]: cause, ...statusMetadata(status), ...summaryMetadata(summary) };
  return Object.fromEntries(Object.entries(texts).map(([name, text]) => [name, Buffer.from(text)]));
}

/** Sent by a member that has data and is still loading it. */
export const loadingCause = 'loading';
export const loadingMetadata = { [CAUSE]: Buffer.from(loadingCause), [FOUNDED]: Buffer.from('1') };

export function parseRejection(metadata: Metadata): RejectionDetails | undefined {
  const [cause] = metadata.get(CAUSE);
  if (typeof cause !== 'string') return undefined;
  return { cause, status: parsePeerStatus(metadata), summary: parseSummary(metadata) };
}

/** Sent when rejecting a removed member, to tell it to stop. */
export const removedMetadata = { [REMOVED]: Buffer.from('1') };

export function hasRemovedFlag(metadata: Metadata): boolean {
  return metadata.get(REMOVED)[0] === '1';
}

/** Sent when rejecting a member that is already connected from another address. */
export const duplicateMetadata = { [DUPLICATE]: Buffer.from('1') };

export function hasDuplicateFlag(metadata: Metadata): boolean {
  return metadata.get(DUPLICATE)[0] === '1';
}

/** Sent by a restored member when rejecting one that has the data of another era. */
export const supersededMetadata = { [SUPERSEDED]: Buffer.from('1') };

export function hasSupersededFlag(metadata: Metadata): boolean {
  return metadata.get(SUPERSEDED)[0] === '1';
}

/**
 * Encodes the term and log index that the connecting member's previous process reached. The handshake request carries
 * them as stored on disk, and the response as the peer observed them.
 */
export function lastRunMetadata(run: ProcessRun | undefined): SentMetadata {
  return run ? { [LAST_RUN]: `${run.incarnation},${run.term},${run.index}` } : {};
}

export function parseLastRun(metadata: Metadata): ProcessRun | undefined {
  const found = /^(\d{1,16}),(\d{1,16}),(\d{1,16})$/.exec(String(metadata.get(LAST_RUN)[0]));
  return found ? { incarnation: Number(found[1]), term: Number(found[2]), index: Number(found[3]) } : undefined;
}

export const peerPortMessage = 'this is the peer port, which only members of a Quorate cluster can use';

/** Validates an incoming handshake. Returns undefined if it is accepted. */
export function rejectionOf(offered: Handshake | undefined, own: HandshakeReceiver): HandshakeRejection | undefined {
  if (!offered) return { cause: 'handshake', message: peerPortMessage };
  const { clusterId, from, to, level, maxLevel } = offered;
  if (clusterId !== own.clusterId) {
    const message = `this member belongs to cluster ${hex(own.clusterId)}, but the caller belongs to cluster ${hex(clusterId)}: if one was restored from the other, stop the members of the old cluster; otherwise compare "cluster" and the peer addresses in their settings`;
    return { cause: 'cluster', message };
  }
  if (!own.isCertified(from)) {
    const message = `the caller claims to be ${own.nameOf(from)}, but its certificate is for another member`;
    return { cause: 'certificate', message };
  }
  // The remaining checks stop members, and what they rely on holds only within one history.
  const mismatch = mismatchOf(offered, own);
  if (mismatch) return mismatch;
  if (to !== own.id) {
    const message = `this is member ${hex(own.id)}, but the caller expects member ${hex(to)}: the peer addresses in the settings disagree`;
    return { cause: 'addressee', message };
  }
  if (own.isRemoved(from)) return { cause: 'removed', message: `member ${hex(from)} was removed from the cluster` };
  if (level > own.maxLevel)
    return { cause: 'own version', message: tooOldMessage(own.nameOf(own.id), own.maxLevel, level) };
  if (maxLevel < own.level) return { cause: 'version', message: tooOldMessage(own.nameOf(from), maxLevel, own.level) };
  if (!own.isPeer(from)) {
    const message = `member ${hex(from)} is not in the membership known to member ${hex(own.id)}: a new member must join with "quorate member --join"`;
    return { cause: 'sender', message };
  }
  return undefined;
}

function mismatchOf(offered: Handshake, own: HandshakeReceiver): HandshakeRejection | undefined {
  const { from, history, restoreId, bootstrapped, summary } = offered;
  const [caller, receiver] = [summary?.name ?? own.nameOf(from), own.nameOf(own.id)];
  const separate = (cause: 'history' | 'restore', why: string): HandshakeRejection => ({
    cause,
    message: `${caller} and ${receiver} have the data of different clusters with the same name${why}. Keep all data directories until you have chosen a side: see ${twoClustersGuide}`,
  });
  if (restoreId === own.restoreId) {
    if (areSeparateClusters(history, own.history)) return separate('history', '');
    if (mayExchange(history, own.history ?? own.expected)) return undefined;
    return { cause: 'undecided', message: 'the cluster is being bootstrapped' };
  }
  // An empty peer learns the restore ID when this member connects to it.
  if (!bootstrapped)
    return own.isPeer(from) ? { cause: 'undecided', message: 'the cluster was restored from a backup' } : undefined;
  if (lineagesDiffer(history, own.history)) return separate('history', '');
  if (restoreId && own.restoreId) return separate('restore', ', from two restores of a backup');
  return separate('restore', `, because only ${restoreId ? caller : receiver} was restored from a backup`);
}

/** The message for a member whose version does not support the cluster's feature level. */
export function tooOldMessage(name: string, supportedLevel: number, level: number): string {
  if (supportedLevel < MIN_LEVEL)
    return `${name} runs a version of Quorate that supports only feature level ${supportedLevel}, and cannot work beside one that needs level ${MIN_LEVEL}: stop all members, upgrade them, and start them again`;
  return `the cluster is at feature level ${level}, but ${name} runs a version of Quorate that supports only feature level ${supportedLevel}: upgrade ${name}`;
}

function hex(id: number): string {
  return id.toString(16);
}

function entriesOf<K extends string, V>(record: Readonly<Record<K, V>>): [K, V][] {
  return Object.entries(record) as [K, V][];
}
