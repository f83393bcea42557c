/** A test driver that applies commands to a state machine backed by in-memory storage. */
import { assert, present } from '../../../src/base/assert.js';
import { clusterTime, index, type MemberId, term } from '../../../src/base/ids.js';
import { limits } from '../../../src/base/limits.js';
import type { Batch, CommandRequest } from '../../../src/core/machine/batch.js';
import type { Bounds } from '../../../src/core/machine/bounds.js';
import type { Command } from '../../../src/core/machine/commands/all.js';
import { StateMachine } from '../../../src/core/machine/state-machine.js';
import type { ApplyResult, ErrorResult, Outcome, Result } from '../../../src/core/machine/types.js';
import { checkEntry } from '../../support/machine-invariants.js';
import { MemoryReader } from './memory-reader.js';

/** The wall-clock time at cluster time 0. */
export const WALL = 1_700_000_000_000;
export const SELF = 7 as MemberId;

/** Builds the next batch for `machine`, with one run of requests from another member. */
export function batchFor(machine: StateMachine, requests: readonly CommandRequest[], member = 3 as MemberId): Batch {
  const firstSequence = (machine.originState(member)?.lastSequence ?? 0) + 1;
  const run = { member, incarnation: 1, firstSequence, requests };
  return { index: index(machine.appliedIndex + 1), term: term(1), clock: machine.clock, wallMs: 0, runs: [run] };
}

export class Driver {
  readonly storage: MemoryReader;
  readonly machine: StateMachine;
  clock = 0;
  /** The cluster's feature level, effective from the next batch. */
  level: number | undefined;
  partitioned: true | undefined;
  overload: Batch['overload'];
  /** How long cluster time has stood still, as it does without a quorum. */
  outageMs = 0;
  /** The effects of the last batch. */
  last: ApplyResult | undefined;
  private sequence = 0;

  /** @param cacheBytes the value cache size; with 0, every value is read from storage */
  constructor(
    cacheBytes = 1_000_000,
    private readonly bounds: Bounds = limits,
    maxResultBytes = Number.POSITIVE_INFINITY,
  ) {
    this.storage = new MemoryReader();
    this.machine = new StateMachine({ reader: this.storage, cacheBytes, maxResultBytes, boundsAt: () => bounds });
    this.machine.finishLoad(undefined);
  }

  /** Applies the batch and makes its writes readable. */
  apply(batch: Batch): ApplyResult {
    const applied = this.machine.apply(batch, (member) => member === SELF);
    checkEntry(this.machine, applied, this.last?.meta);
    this.storage.feed(applied.writes);
    this.machine.persisted(batch.index);
    this.last = applied;
    return applied;
  }

  /** Applies the requests as one batch that originates on this member. */
  requests(requests: readonly CommandRequest[]): Outcome[] {
    const run = { member: SELF, incarnation: 1, firstSequence: this.sequence + 1, requests };
    this.sequence += requests.length;
    const applied = this.apply({
      index: index(this.machine.appliedIndex + 1),
      term: term(1),
      clock: clusterTime(this.clock),
      wallMs: WALL + this.clock + this.outageMs,
      level: this.level,
      partitioned: this.partitioned,
      overload: this.overload,
      runs: requests.length > 0 ? [run] : [],
    });
    assert(applied.outcomes.length === requests.length, 'every request of this member has an outcome');
    return applied.outcomes.map(({ outcome }) => outcome);
  }

  /** Applies one command in its own batch. */
  outcome(command: Command, requestId = ''): Outcome {
    return present(this.requests([{ command, requestId }])[0], 'one outcome');
  }

  run(command: Command, requestId = ''): Result {
    return this.outcome(command, requestId).result;
  }

  /** Applies the command and asserts that its result has the given kind. */
  ok<K extends Result['kind']>(command: Command, kind: K): Extract<Result, { kind: K }> {
    const result = this.run(command);
    assert(isKind(result, kind), `expected ${kind}, got ${JSON.stringify(result)}`);
    return result;
  }

  rejected(command: Command): ErrorResult {
    return this.ok(command, 'error');
  }

  /** Advances the cluster clock to `ms` by applying an empty batch. */
  advance(ms: number): ApplyResult {
    this.clock = ms;
    this.requests([]);
    return present(this.last, 'a batch was applied');
  }

  /** Simulates a restart by loading a new state machine from the current storage. */
  rebuilt(cacheBytes = 1_000_000): StateMachine {
    const machine = new StateMachine({ reader: this.storage, cacheBytes, boundsAt: () => this.bounds });
    for (const record of this.storage.records()) machine.load(record);
    machine.finishLoad(this.last?.meta);
    return machine;
  }
}

function isKind<K extends Result['kind']>(result: Result, kind: K): result is Extract<Result, { kind: K }> {
  return result.kind === kind;
}
