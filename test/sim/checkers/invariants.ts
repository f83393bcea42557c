/**
 * Checks the invariants of each member's Raft core, in every state and across every step
 * (test/support/raft-invariants.ts), and those of its state machine (test/support/machine-invariants.ts).
 */
import type { MemberId } from '../../../src/base/ids.js';
import type { StateMachine } from '../../../src/core/machine/state-machine.js';
import type { ApplyResult, StateMachineMeta } from '../../../src/core/machine/types.js';
import type { Raft } from '../../../src/core/raft/raft.js';
import { checkEntry, checkTables } from '../../support/machine-invariants.js';
import { checkState, checkStep, type Observation, observe } from '../../support/raft-invariants.js';
import type { World } from '../world.js';

/** The interval, in steps, between checks of the entire in-memory log. */
const deepEvery = 500;
/** The interval, in log entries, between recounts of the state machine's tables. */
const recountEvery = 100;

export class Invariants {
  private readonly before = new Map<MemberId, { readonly raft: Raft; readonly observation: Observation }>();
  private readonly metas = new WeakMap<StateMachine, StateMachineMeta>();
  private steps = 0;

  constructor(private readonly world: World) {}

  onStep(raft: Raft): void {
    const { id } = raft.state;
    this.check(id, () => {
      const observation = observe(raft);
      const before = this.before.get(id);
      if (before?.raft === raft) checkStep(before.observation, observation);
      checkState(raft, this.steps++ % deepEvery === 0);
      this.before.set(id, { raft, observation });
    });
  }

  onLoaded(id: MemberId, machine: StateMachine): void {
    this.check(id, () => checkTables(machine));
  }

  onApplied(id: MemberId, machine: StateMachine, applied: ApplyResult): void {
    this.check(id, () => {
      checkEntry(machine, applied, this.metas.get(machine));
      if (machine.appliedIndex % recountEvery === 0) checkTables(machine);
    });
    this.metas.set(machine, applied.meta);
  }

  private check(id: MemberId, invariants: () => void): void {
    try {
      invariants();
    } catch (error) {
      this.world.violated('invariants', `member ${id}: ${error instanceof Error ? error.message : String(error)}`);
    }
  }
}
