/**
 * Creates the data directories of a new cluster from a snapshot file. Each directory gets the same state, with the
 * membership from the settings. The cluster may keep its name, and with it its CA and IDs. A restore ID keeps the old
 * members out (replica/transport/handshake.ts).
 *
 * Hosts may restore separately, so the state must not depend on a clock. The first leader raises the feature
 * level, chooses the new era's ID and skips the revisions (core/machine/era.ts).
 */

import { createHash, randomBytes } from 'node:crypto';
import { readdir, rm, rmdir } from 'node:fs/promises';
import path from 'node:path';
import { ExitCode, FatalError } from '../../base/errors.js';
import { type LeaseId, term as termOf } from '../../base/ids.js';
import { makeDirectory } from '../../base/system/make-directory.js';
import { renamePath } from '../../base/system/platform.js';
import { restrictDirectory } from '../../base/system/restrict-directory.js';
import { syncDirectory } from '../../base/system/sync-directory.js';
import { uniqueSuffix } from '../../base/system/unique-suffix.js';
import type { LeaseState } from '../../core/machine/types.js';
import { AUDIT_HEAD_RECORDS } from '../../core/model/audit-head.js';
import { ERA_RECORD, type Era, noEra, restoredEra } from '../../core/model/era.js';
import type { HardState, Membership, SnapshotMeta } from '../../core/raft/types.js';
import { encodeStoredMeta, eraIn, type StoredMeta } from '../../storage/records.js';
import { RecordKind } from '../../storage/schema.js';
import type { Store } from '../../storage/store.js';
import { memberIdOf, restoreIdOf } from '../settings/identity.js';
import type { MemberSettings, Settings } from '../settings/settings.js';
import { inspectSnapshot, type SnapshotSummary } from './inspect.js';
import { leaseRecords } from './live-keys.js';
import { type Outbound, OutboundSurvey } from './outbound.js';
import { type Revived, RevivedSurvey } from './revived.js';
import { fileFailure } from './snapshot-error.js';
import { SnapshotFile } from './snapshot-file.js';
import { frameRecord, type RawRecord, snapshotRecords, withRecords } from './snapshot-records.js';
import { withStore } from './with-store.js';

export interface RestoreOptions {
  /** Path of the snapshot file. */
  readonly file: string;
  /** Settings of the new cluster. */
  readonly settings: Settings;
  /** The member to restore, or undefined for all members. */
  readonly name: string | undefined;
  /** Overrides the parent of the data directories given in the settings. */
  readonly data: string | undefined;
  /** How much data the members have memory for. Undefined if unknown, because they will run on other hosts. */
  readonly maxBytes?: number | undefined;
  /** Creates a copy that connects to nothing outside the cluster. */
  readonly isDrill?: boolean | undefined;
  /** Tells apart the restores of one file, if each host restores its own member. */
  readonly attempt?: number | undefined;
}

export interface Restored {
  readonly summary: SnapshotSummary;
  /** What the members connect to, unless this is a drill. */
  readonly outbound: Outbound;
  readonly revived: Revived;
  readonly directories: readonly { readonly name: string; readonly directory: string }[];
}

/** The parts of the state that the new cluster does not take from the backup. */
interface Start {
  readonly state: StoredMeta;
  readonly era: Era;
  /** Leases to add, so that deleted keys that came back without theirs expire again. */
  readonly leases?: ReadonlyMap<LeaseId, LeaseState>;
}

/**
 * Some etcd clients, such as Patroni, reject a member whose term is below one that they saw under its cluster ID. The
 * jump must stay well below the one that marks accepted data loss, which delays the first election (raft/accepted-loss.ts).
 */
const skippedTerms = 100_000;

/** @throws FatalError if the restore fails; no directory is created in that case */
export async function restoreSnapshot({
  file,
  settings,
  name,
  data,
  maxBytes = Number.POSITIVE_INFINITY,
  isDrill = false,
  attempt = 1,
}: RestoreOptions): Promise<Restored> {
  const selected = settings.members.filter((member) => name === undefined || member.name === name);
  if (selected.length === 0) throw unknownMember(name, settings);
  const targets = selected.map((member) => {
    const directory = directoryOf(member, data);
    return { member, directory, staging: stagingPath(directory) };
  });
  for (const { directory } of targets) await assertEmpty(directory, isDrill ? drillAdvice(settings) : restoreAdvice);
  const survey = new OutboundSurvey();
  const revived = new RevivedSurvey();
  let era = noEra;
  const summary = await inspectSnapshot(file, (record) => {
    survey.add(record);
    revived.add(record);
    era = eraIn(record) ?? era;
  });
  if (isDrill) assertNewClusterName(file, summary, settings);
  if (summary.memoryBytes > maxBytes) throw tooLargeError(file, summary.memoryBytes, maxBytes);
  // Hosts that restore separately must arrive at the same ID.
  const seed =
    selected.length < settings.members.length ? `${summary.sha256}/${attempt}` : randomBytes(16).toString('hex');
  const start = {
    state: { ...summary.state, versions: summary.versions, membership: initialMembership(settings) },
    era: restoredEra(era, restoreIdOf(seed), isDrill),
    leases: summary.missingLeases,
  };
  const created: string[] = [];
  try {
    for (const { member, staging } of targets) {
      created.push(staging);
      await writeDataDirectory(staging, await SnapshotFile.verified(file), start, settings, member);
    }
  } catch (error) {
    for (const directory of created) await rm(directory, { recursive: true, force: true });
    throw error;
  }
  for (const { staging, directory } of targets) await moveIntoPlace(staging, directory);
  return {
    summary,
    outbound: survey.result(settings),
    revived: revived.result,
    directories: targets.map(({ member, directory }) => ({ name: member.name, directory })),
  };
}

function directoryOf({ name, dataDirectory }: MemberSettings, data: string | undefined): string {
  return data === undefined ? dataDirectory : path.join(path.resolve(data), name);
}

/** The staging directory is next to the target, so that a rename completes the restore. */
function stagingPath(directory: string): string {
  return `${directory}.restoring-${uniqueSuffix()}`;
}

const restoreAdvice =
  'stop its member and move it aside, or choose another location with --data. A restore starts a new cluster, so every member needs one. To repair one member beside a healthy majority, restart it with an empty directory instead';

/** The directory is likely to be the original's, which must keep running. */
function drillAdvice({ file }: Settings): string {
  return `give the drill copy its own, such as "data: drill-data" in ${file}`;
}

async function assertEmpty(directory: string, advice: string): Promise<void> {
  const names = await readdir(directory).catch((error: NodeJS.ErrnoException) => {
    if (error.code === 'ENOENT') return [];
    throw fileFailure(directory, 'write', error);
  });
  if (names.length === 0) return;
  throw new FatalError(
    `data directory ${directory} is not empty: a snapshot can only be restored into an empty directory; ${advice}`,
    ExitCode.DATA,
  );
}

/** A copy under the original's name would pass for it with clients, and would rotate away its scheduled backups. */
function assertNewClusterName(file: string, { metadata, state }: SnapshotSummary, settings: Settings): void {
  const { clusterName, clusterId } = settings;
  const { records = [], removed = [] } = state.membership;
  const same =
    metadata?.clusterId === clusterId ||
    records.some(({ id, name }) => id === memberIdOf(clusterName, name)) ||
    settings.members.some(({ id }) => removed.includes(id));
  if (!same) return;
  const certificates = settings.tls
    ? '; certificates and join files contain the cluster name, so recreate them after "quorate certs ca --cluster NAME"'
    : '';
  throw new FatalError(
    `snapshot ${file} is from cluster "${clusterName}", and ${settings.file} gives the drill copy the same name: change "cluster:" in that file, so that the two clusters cannot be confused${certificates}`,
    ExitCode.SETTINGS,
  );
}

function tooLargeError(file: string, bytes: number, maxBytes: number): FatalError {
  const mib = (size: number): number => Math.ceil(size / 1024 ** 2);
  return new FatalError(
    `snapshot ${file} needs about ${mib(bytes)} MiB of memory per member, but only ${mib(maxBytes)} MiB is available on this host: restore it on a host with more memory (quorate up then uses it), or use --data to create data directories for other hosts`,
    ExitCode.SETTINGS,
  );
}

function unknownMember(name: string | undefined, { file, members }: Settings): FatalError {
  const names = members.map((member) => member.name).join(', ');
  return new FatalError(`${file} has no member "${name}"; its members are ${names}`, ExitCode.SETTINGS);
}

function initialMembership({ members }: Settings): Membership {
  const records = members.map(({ id, name, clientAddress, peerAddress }) => {
    return { id, name, clientAddress, peerAddress, promote: false, replaces: undefined };
  });
  return { voters: members.map(({ id }) => id).sort((a, b) => a - b), outgoing: [], learners: [], records };
}

async function writeDataDirectory(
  directory: string,
  snapshot: SnapshotFile,
  start: Start,
  { clusterId }: Settings,
  { id: memberId, name: memberName }: MemberSettings,
): Promise<void> {
  await makeDirectory(directory).catch((error: unknown) => {
    throw fileFailure(directory, 'write', error);
  });
  await restrictDirectory(directory);
  await withStore(directory, { clusterId, memberId, memberName }, (store) =>
    restoreInto(store, snapshot.chunks(), start),
  );
}

/** Writes a backup's records into an empty store. */
export async function restoreInto(
  store: Store,
  chunks: AsyncIterable<Buffer>,
  { state, era, leases = new Map() }: Start,
): Promise<void> {
  const staged = await store.stageSnapshot();
  const hash = createHash('sha256');
  for await (const records of withRecords(snapshotRecords(chunks), [...leaseRecords(leases), eraRecord(era)])) {
    const bytes = Buffer.concat(records.flatMap((record) => rewriteRecord(record, state)));
    hash.update(bytes);
    await staged.write(bytes);
  }
  const { appliedIndex: index, appliedTerm: term, membership } = state;
  const start: SnapshotMeta = { index, term, membership };
  const hardState: HardState = {
    term: termOf(term + skippedTerms),
    votedFor: undefined,
    commit: index,
    recovering: false,
  };
  await staged.commit(start, hash.digest('hex'), hardState);
  await store.clearReplaced();
}

function eraRecord(era: Era): RawRecord {
  const key = Buffer.concat([Buffer.of(RecordKind.named), Buffer.from(ERA_RECORD)]);
  return { key, value: Buffer.from(JSON.stringify(era)) };
}

/**
 * Substitutes the new membership into the state record. Drops the old members' deduplication state and audit log
 * heads, and the state of bulk streams, which would wait forever for the packets that the backup lacks.
 */
function rewriteRecord(record: RawRecord, state: StoredMeta): Buffer[] {
  if (record.key[0] === RecordKind.state) return [frameRecord({ key: record.key, value: encodeStoredMeta(state) })];
  const isAuditHead =
    record.key[0] === RecordKind.named && record.key.toString('latin1', 1).startsWith(AUDIT_HEAD_RECORDS);
  return isAuditHead || record.key[0] === RecordKind.origin || record.key[0] === RecordKind.bulk
    ? []
    : [frameRecord(record)];
}

async function moveIntoPlace(staging: string, directory: string): Promise<void> {
  try {
    // The target may exist as an empty directory. If it has gained files in the meantime, rmdir fails and keeps them.
    await rmdir(directory).catch((error: NodeJS.ErrnoException) => {
      if (error.code !== 'ENOENT') throw error;
    });
    await renamePath(staging, directory);
    await syncDirectory(path.dirname(directory));
  } catch (error) {
    throw fileFailure(directory, 'write', error);
  }
}
