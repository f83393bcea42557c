/** Model-based test: the state machine must match the reference model for random KV commands and reads. */
import { expect, test } from 'vitest';
import { QuorateError } from '../../../src/base/errors.js';
import { seededRandom } from '../../../src/base/random.js';
import { validateTxn } from '../../../src/core/machine/commands/txn-validation.js';
import type { RangeQuery, Result } from '../../../src/core/machine/types.js';
import type { KeyVersion } from '../../../src/core/model/key-version.js';
import { text } from './builders.js';
import { Driver } from './driver.js';
import { type Cell, Model, type ModelResult } from './model.js';
import { RandomCommands } from './random-commands.js';

function cell(version: KeyVersion): Cell {
  return {
    key: version.key,
    value: text(version.value),
    create: version.createRevision,
    mod: version.modRevision,
    version: version.version,
    lease: version.lease,
  };
}

/** Converts a state machine result to the model's format. */
function plain(result: Result): ModelResult {
  switch (result.kind) {
    case 'error':
      return result.reason;
    case 'put':
      return { previous: result.previous && cell(result.previous) };
    case 'deleteRange':
      return { deleted: result.deleted, previous: result.previous.map(cell) };
    case 'range':
      return { count: result.count, more: result.more, items: result.items.map(cell) };
    case 'txn':
      return { succeeded: result.succeeded, responses: result.responses.map(plain) };
    case 'compact':
      return { compacted: result.compactedRevision };
    default:
      return {};
  }
}

function ranged(driver: Driver, query: RangeQuery): ModelResult {
  try {
    return plain(driver.machine.range(query));
  } catch (error) {
    if (error instanceof QuorateError) return error.reason;
    throw error;
  }
}

/** The model has no lease expiry, so the cluster clock must not advance here. */
function play(seed: number, steps: number, cacheBytes: number): void {
  const commands = new RandomCommands(seededRandom(seed));
  const driver = new Driver(cacheBytes);
  const model = new Model();
  for (let step = 0; step < steps; step++) {
    const command = commands.raw(model.revision);
    if (command.kind === 'txn') {
      const invalid = validateTxn(command);
      if (invalid !== undefined) {
        expect(driver.run(command)).toEqual(invalid);
        continue;
      }
    }
    const outcome = driver.outcome(command);
    const where = `seed ${seed} step ${step} ${JSON.stringify(command)}`;
    expect({ answer: plain(outcome.result), revision: outcome.revision }, where).toEqual({
      answer: model.apply(command),
      revision: model.revision,
    });
    const query = commands.range(model.revision);
    expect(ranged(driver, query), `${where} then ${JSON.stringify(query)}`).toEqual(model.range(query));
  }
}

test.each([1, 2, 3, 4, 5, 6])('the state machine matches the model (seed %i)', (seed) => {
  play(seed, 700, 1_000_000);
});

test.each([11, 12, 13])('the state machine matches the model when values are read from storage (seed %i)', (seed) => {
  play(seed, 500, seed === 11 ? 0 : 1500);
});
