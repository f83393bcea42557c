/** Rebuilds the state from a data directory's readable records into an empty store. */
import { type MemberId, term } from '../../base/ids.js';
import { limits } from '../../base/limits.js';
import type { Command } from '../../core/machine/commands/all.js';
import { StateMachine } from '../../core/machine/state-machine.js';
import type { DocumentName } from '../../core/model/config-keys.js';
import type { ConfigChange } from '../../core/model/publication.js';
import { loadMachine } from '../../replica/snapshots/installer.js';
import { decodeEntry } from '../../storage/records.js';
import { generationKey, logKey, Prefix } from '../../storage/schema.js';
import type { Store } from '../../storage/store.js';
import { noMembers } from '../../wire/proto/membership.js';
import { type Contents, forEachRecord } from './contents.js';
import { repairChange } from './documents.js';
import type { ReadableFiles } from './readable-files.js';
import { Replay } from './replay.js';
import { stage } from './stage.js';

/** The placeholder member ID under which repaired documents are published. */
const PLACEHOLDER_MEMBER = 1 as MemberId;

export interface Rebuilt {
  /** True if no data was lost. */
  readonly isComplete: boolean;
  /** Number of key versions that had been deleted, but could not be told from the others and were kept. */
  readonly surplus: number;
  /** Number of Raft log entries that are missing and had not been applied yet. */
  readonly missingEntries: number;
  /** Documents that were reconstructed from one of their two records. */
  readonly repaired: readonly DocumentName[];
}

/**
 * If the Raft log is complete from its first entry, it is replayed in full, which reproduces the state regardless of
 * any corrupt state machine records. Otherwise those records are loaded and the rest of the log is applied on top.
 * Uncommitted entries are applied too, as if the member had been elected: that keeps every acknowledged write, and no
 * client was told that the others failed.
 */
export async function rebuild(files: ReadableFiles, contents: Contents, store: Store, nowMs: number): Promise<Rebuilt> {
  const { machine: found, log, start, generation, damaged } = contents;
  const appliedIndex = found.isCurrent ? (found.state?.appliedIndex ?? 0) : 0;
  const isContiguous = log.missing === 0 && (log.first === 0 || log.first <= appliedIndex + 1);
  const isIntact = files.isIntact && damaged.length === 0 && isContiguous && found.isIntact;
  const isExact = isIntact && found.surplus === 0;
  const replaysAll = !isExact && log.first === 1 && log.missing === 0 && appliedIndex <= log.last;
  const isComplete = isIntact || (replaysAll && files.isEndKnown);

  const stored = replaysAll ? undefined : await stage(files, contents, isIntact, store);
  const machine = stored
    ? await loadMachine(store, stored, limits.valueCacheBytes)
    : new StateMachine({ reader: store, cacheBytes: limits.valueCacheBytes });
  const replay = new Replay(
    machine,
    store,
    stored?.start ?? { membership: start?.membership ?? noMembers, term: term(1) },
  );
  const rest = [logKey(generation, machine.appliedIndex + 1), generationKey(Prefix.log, generation + 1)] as const;
  await forEachRecord(files, ...rest, [], (key, value) => replay.apply(decodeEntry(key, value)));

  const inconsistent = replaysAll || isExact ? [] : found.documents.names;
  const changes = inconsistent.flatMap((name) => repairChange(machine, name) ?? []);
  await publish(machine, replay, changes, nowMs);
  await replay.end();
  return { isComplete, surplus: replaysAll ? 0 : found.surplus, missingEntries: replay.missing, repaired: changes };
}

/** Publishes each document with a separate command, as a client would. */
async function publish(
  machine: StateMachine,
  replay: Replay,
  changes: readonly ConfigChange[],
  nowMs: number,
): Promise<void> {
  for (const [i, change] of changes.entries()) {
    const command: Command = {
      kind: 'configPublish',
      changes: [change],
      preconditions: [],
      replace: true,
      again: true,
      // Mark the document as already validated, because its content was accepted when it was first published.
      preparedAt: machine.revision,
      author: 'quorate data rescue',
      comment: 'reconstructed from the readable records',
      publishedAtMs: nowMs,
    };
    const run = {
      member: PLACEHOLDER_MEMBER,
      incarnation: 1,
      firstSequence: i + 1,
      requests: [{ command, requestId: '' }],
    };
    await replay.applyOwn(run, nowMs);
  }
}
