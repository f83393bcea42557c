/**
 * Checks the invariants of each member's Raft core, in every state and across every step
 * (test/support/raft-invariants.ts).
 */
import type { MemberId } from '../../../src/base/ids.js';
import type { Raft } from '../../../src/core/raft/raft.js';
import { checkState, checkStep, type Observation, observe } from '../../support/raft-invariants.js';
import type { World } from '../world.js';

/** The interval, in steps, between checks of the entire in-memory log. */
const deepEvery = 500;

export class Invariants {
  private readonly before = new Map<MemberId, { readonly raft: Raft; readonly observation: Observation }>();
  private steps = 0;

  constructor(private readonly world: World) {}

  onStep(raft: Raft): void {
    const { id } = raft.state;
    try {
      const observation = observe(raft);
      const before = this.before.get(id);
      if (before?.raft === raft) checkStep(before.observation, observation);
      checkState(raft, this.steps++ % deepEvery === 0);
      this.before.set(id, { raft, observation });
    } catch (error) {
      this.world.violated('invariants', `member ${id}: ${error instanceof Error ? error.message : String(error)}`);
    }
  }
}
