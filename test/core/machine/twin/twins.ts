/**
 * A state machine that keeps running, and its twin, which is loaded from the stored bytes before each entry. They must
 * have the same memory, write the same bytes, and produce the same results and events.
 */
import { assert, present } from '../../../../src/base/assert.js';
import type { Batch } from '../../../../src/core/machine/batch.js';
import type { Bounds } from '../../../../src/core/machine/bounds.js';
import { replaySince } from '../../../../src/core/machine/replay-levels.js';
import { StateMachine } from '../../../../src/core/machine/state-machine.js';
import type { ApplyResult } from '../../../../src/core/machine/types.js';
import { ERA_RECORD, restoredEra } from '../../../../src/core/model/era.js';
import { decodeCommand, encodeCommand } from '../../../../src/replica/codec/command-codec.js';
import { checkEntry, checkTables } from '../../../support/machine-invariants.js';
import { findDifference } from './difference.js';
import { EncodedStorage, encode } from './encoded-storage.js';
import { copyKnownDivergences, ofEffects, ofMemory } from './exemptions.js';

export class Twins {
  private readonly storage = new EncodedStorage();
  running: StateMachine;
  private last: ApplyResult | undefined;

  constructor(private readonly bounds: Bounds) {
    this.running = this.load(9_000);
  }

  /** @throws if the twins differ, or if the entry breaks an invariant */
  apply(batch: Batch): ApplyResult {
    const { running } = this;
    let twin = this.load(0);
    copyKnownDivergences(running, twin);
    assertNone('memory', findDifference(running, twin, ofMemory));
    // This entry must end the known divergences by itself.
    if (running.level < replaySince.derivedFromStored && (batch.level ?? 0) >= replaySince.derivedFromStored)
      twin = this.load(0);

    const applied = running.apply(throughCodec(batch), () => true);
    // A member without callers skips the details of results, which must not change anything else.
    const hasCallers = batch.index % 3 !== 0;
    const other = twin.apply(throughCodec(batch), () => hasCallers);
    const [ours, theirs] = [applied, other].map((each) => ({
      ...each,
      writes: encode(each),
      outcomes: hasCallers ? each.outcomes : [],
    }));
    assertNone('effects', findDifference(ours, theirs, ofEffects));
    checkEntry(running, applied, this.last?.meta);
    checkTables(running);

    this.storage.store(applied);
    // Meanwhile, the running member reads its recent writes from memory, as it does with a slow disk.
    if (batch.index % 4 === 0) running.persisted(batch.index);
    this.last = applied;
    return applied;
  }

  /** Replaces the running member with one that was restored from a backup. The next entry must start an era. */
  restore(restoreId: number): void {
    const { meta } = present(this.last, 'an entry was applied');
    const json = JSON.stringify(restoredEra(this.running.era, restoreId, false));
    this.storage.store({ writes: [{ kind: 'named', name: ERA_RECORD, json }], meta });
    this.running = this.load(9_000);
  }

  private load(cacheBytes: number): StateMachine {
    return this.storage.loadInto(new StateMachine({ reader: this.storage, cacheBytes, boundsAt: () => this.bounds }));
  }
}

/** Each member decodes its own copy of the commands. */
function throughCodec(batch: Batch): Batch {
  const runs = batch.runs.map((run) => ({
    ...run,
    requests: run.requests.map(({ command, requestId, principal, fingerprint }) =>
      decodeCommand(encodeCommand(command, requestId, principal, fingerprint)),
    ),
  }));
  return { ...batch, runs };
}

function assertNone(what: string, difference: string | undefined): void {
  assert(difference === undefined, `a restart changes the ${what}: ${difference}`);
}
