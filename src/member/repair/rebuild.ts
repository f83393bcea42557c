/** Makes the state that a directory's records add up to, in an empty store. */
import { type MemberId, term } from '../../base/ids.js';
import { limits } from '../../base/limits.js';
import type { Command } from '../../core/machine/commands/all.js';
import { Machine } from '../../core/machine/machine.js';
import type { DocumentName } from '../../core/model/config-keys.js';
import type { ConfigChange } from '../../core/model/publication.js';
import { loadMachine } from '../../replica/snapshots/installer.js';
import { decodeEntry } from '../../storage/records.js';
import { generationKey, logKey, Prefix } from '../../storage/schema.js';
import type { Store } from '../../storage/store.js';
import { noMembers } from '../../wire/proto/membership.js';
import { type Contents, forEachRecord } from './contents.js';
import { mended } from './documents.js';
import type { ReadableFiles } from './readable-files.js';
import { Replay } from './replay.js';
import { stage } from './stage.js';

/** Who publishes what no member did. */
const NOBODY = 1 as MemberId;

export interface Rebuilt {
  /** It is all that was there. */
  readonly isComplete: boolean;
  /** Entries of the log that are missing, and were not applied before. */
  readonly missingEntries: number;
  /** Documents that were put together from one of their two records. */
  readonly mended: readonly DocumentName[];
}

/**
 * Where the log goes back to its first entry, all of it is applied anew: that leads to the very same state, whatever became of the machine's records. Otherwise
 * those are loaded, and what the log has beyond them is applied. All of it, as if the member had been elected: what was acknowledged is there, and of the rest
 * nobody was told that it was not done.
 */
export async function rebuild(files: ReadableFiles, contents: Contents, store: Store, nowMs: number): Promise<Rebuilt> {
  const { machine: found, log, start, generation, damaged } = contents;
  const stoodAt = found.isCurrent ? (found.state?.appliedIndex ?? 0) : 0;
  const isJoined = log.missing === 0 && (log.first === 0 || log.first <= stoodAt + 1);
  const isWhole = files.isWhole && damaged.length === 0 && isJoined && found.isWhole;
  const isAnew = !isWhole && log.first === 1 && log.missing === 0 && stoodAt <= log.last;
  const isComplete = isWhole || (isAnew && files.isEndKnown);

  const stored = isAnew ? undefined : await stage(files, contents, isWhole, store);
  const machine = stored
    ? await loadMachine(store, stored, limits.valueCacheBytes)
    : new Machine({ reader: store, cacheBytes: limits.valueCacheBytes });
  const replay = new Replay(
    machine,
    store,
    stored?.start ?? { membership: start?.membership ?? noMembers, term: term(1) },
  );
  const rest = [logKey(generation, machine.appliedIndex + 1), generationKey(Prefix.log, generation + 1)] as const;
  await forEachRecord(files, ...rest, [], (key, value) => replay.apply(decodeEntry(key, value)));

  const halves = isAnew || isComplete ? [] : found.documents.names;
  const changes = halves.flatMap((name) => mended(machine, name) ?? []);
  await publish(machine, replay, changes, nowMs);
  await replay.end();
  return { isComplete, missingEntries: replay.missing, mended: changes };
}

/** Each by itself, as a client would. */
async function publish(
  machine: Machine,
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
      // What was in force once is not checked again.
      preparedAt: machine.revision,
      author: 'quorate data rescue',
      comment: 'put together from what could be read',
      publishedAtMs: nowMs,
    };
    const run = { member: NOBODY, incarnation: 1, firstSequence: i + 1, requests: [{ command, requestId: '' }] };
    await replay.applyOwn(run, nowMs);
  }
}
