/** Applies one seed's log to the twins, and records what it has covered. */
import { FIRST_LEVEL, KNOWN_LEVEL } from '../../../../src/base/levels.js';
import type { Batch } from '../../../../src/core/machine/batch.js';
import type { StateMachine } from '../../../../src/core/machine/state-machine.js';
import type { ApplyResult, Result } from '../../../../src/core/machine/types.js';
import { isSuspended } from '../../../../src/core/model/releases/release.js';
import { authActions } from './admin-commands.js';
import { generators, RandomLog } from './random-log.js';
import { Twins } from './twins.js';

/** Logs are short, because every entry loads the whole state. */
const entriesPerSeed = 120;

/** The states in which some twin must have been loaded. */
const states: Readonly<Record<string, (machine: StateMachine) => boolean>> = {
  'a compaction in progress': (machine) => machine.compacting,
  'a sweep in progress': (machine) => machine['discovery'].isSweeping,
  'overdue leases': (machine) => (machine.status().nextDeadline ?? Infinity) <= machine.clock,
  'suspect instances': (machine) => (machine.service('prod', 'web')?.suspects ?? 0) > 0,
  'an evacuation': (machine) => machine.isEvacuated('prod/web'),
  'a suspended release of a user': ({ releases }) => releases.open().some((each) => isSuspended(each) && each.user),
  'a layer': ({ rules }) => rules.dependentsOf({ namespace: 'prod', key: 'a' }).length > 0,
  'a scheduled proposal': ({ proposals }) => proposals.hasTimed,
  'a compacted tenant': ({ floors }) => floors.get({ scope: 'namespace', name: 'prod', part: 'data' }) !== undefined,
  'a restore': ({ era }) => era.isRestored === true,
};

export class Coverage {
  /** The entries that were applied at the highest feature level, and at all levels. */
  entriesAtHighest = 0;
  entries = 0;
  private readonly reached = new Set<string>();

  /** The commands and auth actions that have never succeeded, and the states that were never reached. */
  get missing(): string[] {
    return [...Object.keys(generators), ...authActions, ...Object.keys(states)].filter(
      (name) => !this.reached.has(name),
    );
  }

  before(machine: StateMachine): void {
    this.entries++;
    if (machine.level === KNOWN_LEVEL) this.entriesAtHighest++;
    for (const [name, holds] of Object.entries(states))
      if (!this.reached.has(name) && holds(machine)) this.reached.add(name);
  }

  after({ runs }: Batch, { outcomes }: ApplyResult): void {
    const requests = runs.flatMap((run) => run.requests);
    // Duplicates have no outcome, so the others could not be matched with their requests.
    if (outcomes.length !== requests.length) return;
    for (const [at, { command, requestId }] of requests.entries()) {
      // A request ID may return the outcome of an earlier command.
      if (requestId !== '' || !isSuccess(outcomes[at]?.outcome.result)) continue;
      this.reached.add(command.kind);
      if (command.kind === 'changeAuth') this.reached.add(command.change.action);
    }
  }
}

function isSuccess(result: Result | undefined): boolean {
  if (result?.kind === 'znodeWrite') return result.outcomes.some(({ written }) => written.length > 0);
  return result !== undefined && result.kind !== 'error';
}

/** Two seeds in three start at the highest level. Half of the others start at one of the five before it. */
function firstLevelOf(seed: number): number {
  if (seed % 3 !== 0) return KNOWN_LEVEL;
  return KNOWN_LEVEL - 1 - (Math.floor(seed / 6) % (seed % 2 === 0 ? 5 : KNOWN_LEVEL - FIRST_LEVEL));
}

/** @throws if a restart changes anything, or an invariant is broken */
export function play(seed: number, coverage: Coverage, firstLevel = firstLevelOf(seed)): void {
  const log = new RandomLog(seed, firstLevel);
  const twins = new Twins(log.bounds);
  for (let entry = 1; entry <= entriesPerSeed; entry++) {
    const restoreId = log.drawRestore(twins.running);
    if (restoreId !== undefined) twins.restore(restoreId);
    const { running } = twins;
    const batch = log.next(running);
    coverage.before(running);
    try {
      coverage.after(batch, twins.apply(batch));
    } catch (cause) {
      const kinds = batch.runs.flatMap(({ requests }) => requests.map(({ command }) => command.kind));
      const where = `seed ${seed}, entry ${entry} at level ${running.level} (${kinds.join(', ') || 'no commands'})`;
      throw new Error(`${where}: ${cause instanceof Error ? cause.message : cause}`, { cause });
    }
  }
}
