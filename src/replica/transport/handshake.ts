/** Who opens a stream to whom, in the metadata of the call; and whether the addressee wants it. */
import type { ClusterId, MemberId } from '../../base/ids.js';
import { since } from '../../base/levels.js';
import type { Metadata } from '../../net/grpc/call.js';
import type { Run } from './runs.js';
import type { Standing } from './transport.js';

export interface Handshake extends Standing {
  /** Of the cluster, as the sender knows it. Version 0.1.0, which knows nothing of levels, refuses every stream on which it is not 1. */
  readonly level: number;
  readonly clusterId: ClusterId;
  readonly from: MemberId;
  readonly to: MemberId;
  /** Grows with every start of the sender. */
  readonly incarnation: number;
  /** Where the sender can be called, "host:port"; empty: it does not say. */
  readonly address: string;
  /** Where the sender's previous run ended, by its data directory; undefined: it does not say. */
  readonly lastRun?: Run | undefined;
}

/** The addressee, as far as it decides whom it listens to. */
export interface Addressee {
  readonly clusterId: ClusterId;
  readonly id: MemberId;
  /** Of the cluster, as it knows it; and the highest that it knows. */
  readonly level: number;
  readonly knows: number;
  isPeer(id: MemberId): boolean;
  /** Its certificate does not say that it is somebody else. */
  isCertified(id: MemberId): boolean;
  /** Never again. */
  isRemoved(id: MemberId): boolean;
  nameOf(id: MemberId): string;
}

/** Why a stream is refused: `cause` for counting, `sentence` for people on both sides. */
export interface Refusal {
  readonly cause:
    | 'handshake'
    | 'version'
    | 'own version'
    | 'cluster'
    | 'addressee'
    | 'sender'
    | 'removed'
    | 'certificate'
    | 'incarnation';
  readonly sentence: string;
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
const KNOWS = 'quorate-level';
const FORMAT = 'quorate-format';
const QUOTA = 'quorate-quota';
const REMOVED = 'quorate-removed';
const DUPLICATE = 'quorate-duplicate';
const LAST_RUN = 'quorate-last-run';

/** Metadata to send, by name. */
export type SentMetadata = Readonly<Record<string, string>>;

export function handshakeMetadata(handshake: Handshake): SentMetadata {
  const named = entriesOf(names).map(([field, name]) => [name, String(handshake[field])]);
  const optional = { [ADDRESS]: handshake.address, ...lastRunMetadata(handshake.lastRun) };
  return { ...standingMetadata(handshake), ...Object.fromEntries(named), ...optional };
}

/** Undefined: this is not another member that calls. */
export function parseHandshake(metadata: Metadata): Handshake | undefined {
  const read = { level: 0, clusterId: 0, from: 0, to: 0, incarnation: 0 };
  for (const [field, name] of entriesOf(names)) {
    const [text] = metadata.get(name);
    if (typeof text !== 'string' || !/^\d{1,16}$/.test(text) || !Number.isSafeInteger(Number(text))) return undefined;
    read[field] = Number(text);
  }
  return {
    ...read,
    clusterId: read.clusterId as ClusterId,
    from: read.from as MemberId,
    to: read.to as MemberId,
    ...parseStanding(metadata),
    address: String(metadata.get(ADDRESS)[0] ?? ''),
    lastRun: parseLastRun(metadata),
  };
}

/** What the addressee answers when it accepts. */
export function standingMetadata({ founded, recovering, knows, format, quota }: Standing): SentMetadata {
  const flags = { [FOUNDED]: founded ? '1' : '0', [RECOVERING]: recovering ? '1' : '0' };
  const versions = { [KNOWS]: String(knows), [FORMAT]: String(format) };
  return quota === undefined ? { ...flags, ...versions } : { ...flags, ...versions, [QUOTA]: String(quota) };
}

/** Version 0.1.0 says only whether it is founded. */
export function parseStanding(metadata: Metadata): Standing {
  const levelIn = (name: string): number => {
    const [text] = metadata.get(name);
    return typeof text === 'string' && /^\d{1,9}$/.test(text) ? Number(text) : since.first;
  };
  const [quota] = metadata.get(QUOTA);
  return {
    founded: metadata.get(FOUNDED)[0] === '1',
    recovering: metadata.get(RECOVERING)[0] === '1',
    knows: levelIn(KNOWS),
    format: levelIn(FORMAT),
    ...(typeof quota === 'string' && /^\d{1,15}$/.test(quota) && { quota: Number(quota) }),
  };
}

/** Goes with the refusal of a member that was removed: its sign to stop. */
export const removedMetadata = { [REMOVED]: Buffer.from('1') };

export function saysRemoved(metadata: Metadata): boolean {
  return metadata.get(REMOVED)[0] === '1';
}

/** Goes with the refusal of a member that is connected from elsewhere already. */
export const duplicateMetadata = { [DUPLICATE]: Buffer.from('1') };

export function saysDuplicate(metadata: Metadata): boolean {
  return metadata.get(DUPLICATE)[0] === '1';
}

/** The caller's run before its present one: with the call as its own disk has it, with the acceptance as the addressee has seen it. */
export function lastRunMetadata(run: Run | undefined): SentMetadata {
  return run ? { [LAST_RUN]: `${run.incarnation},${run.term},${run.index}` } : {};
}

export function parseLastRun(metadata: Metadata): Run | undefined {
  const found = /^(\d{1,16}),(\d{1,16}),(\d{1,16})$/.exec(String(metadata.get(LAST_RUN)[0]));
  return found ? { incarnation: Number(found[1]), term: Number(found[2]), index: Number(found[3]) } : undefined;
}

export const forMembers = 'this port is for the members of a Quorate cluster';

/** Checks a stream that wants to come in. */
export function refusalOf(offered: Handshake | undefined, own: Addressee): Refusal | undefined {
  if (!offered) return { cause: 'handshake', sentence: forMembers };
  const { clusterId, from, to, level, knows } = offered;
  if (clusterId !== own.clusterId) {
    const sentence = `this member belongs to cluster ${hex(own.clusterId)}, the caller to cluster ${hex(clusterId)}: if one was restored from the other, stop the members of the old one; otherwise compare "cluster" and the peer addresses in their settings`;
    return { cause: 'cluster', sentence };
  }
  if (to !== own.id) {
    const sentence = `this is member ${hex(own.id)}, the caller wants member ${hex(to)}: the peer addresses in the settings disagree`;
    return { cause: 'addressee', sentence };
  }
  if (!own.isCertified(from)) {
    const sentence = `the caller says that it is ${own.nameOf(from)}, and its certificate is for another member`;
    return { cause: 'certificate', sentence };
  }
  if (own.isRemoved(from)) return { cause: 'removed', sentence: `member ${hex(from)} was removed from the cluster` };
  if (level > own.knows) return { cause: 'own version', sentence: tooOld(own.nameOf(own.id), own.knows, level) };
  if (knows < own.level) return { cause: 'version', sentence: tooOld(own.nameOf(from), knows, own.level) };
  if (!own.isPeer(from)) {
    const sentence = `member ${hex(from)} is not in the cluster as member ${hex(own.id)} knows it`;
    return { cause: 'sender', sentence };
  }
  return undefined;
}

/** For people on both sides. */
export function tooOld(name: string, knows: number, level: number): string {
  return `the cluster has level ${level}, and ${name} runs a version of Quorate that knows only level ${knows}: update ${name}`;
}

function hex(id: number): string {
  return id.toString(16);
}

function entriesOf<K extends string, V>(record: Readonly<Record<K, V>>): [K, V][] {
  return Object.entries(record) as [K, V][];
}
