/** Publishes documents and starts canary releases, then advances, pauses, promotes, aborts and replaces them. */
import type { Command } from '../../../src/core/machine/commands/all.js';
import type { ConfigChange } from '../../../src/core/model/publication.js';
import { MAX_RANK, type Pins, type Step } from '../../../src/core/model/releases/release.js';
import { keys, namespace, openReleases, rankOf, zones } from '../checkers/readings.js';
import type { History } from '../history.js';
import type { WorkloadContext } from '../traffic.js';
import { Dice } from '../users/dice.js';

export class Publisher {
  private readonly dice: Dice;

  constructor(
    private readonly around: WorkloadContext,
    private readonly history: History,
  ) {
    this.dice = new Dice(around.world.random('publisher'));
    this.later();
  }

  private later(): void {
    const { world, swarm } = this.around;
    if (world.now < swarm.faultyMs) world.after(this.dice.between(30, 400), world.always, () => this.act());
  }

  private act(): void {
    this.later();
    const member = this.dice.pick(this.around.members);
    if (!member.replica || member.scope.paused || member.replica.isBelowMinLevel) return;
    const tag = this.around.nextTag();
    this.around.calls.write(member, { tag, command: this.command(tag), requestId: '' }, 2_000, () => {}, this);
  }

  private command(tag: string): Command {
    const { dice, history } = this;
    const limit = Math.floor(dice.random() * MAX_RANK);
    const label = { author: 'publisher', comment: '' };
    const release = dice.any(openReleases(history, history.revision));
    if (release && dice.chance(0.6)) {
      const move = dice.pick(['NEXT', 'NEXT', 'NEXT', 'BACK', 'BACK', 'FINISH', 'HOLD'] as const);
      return {
        kind: 'releaseMove',
        namespace,
        id: release.id,
        move,
        ifStep: 0,
        limit,
        pins: this.pins(release.salt),
        ...label,
      };
    }
    const publication = {
      changes: this.changes(tag),
      preconditions: [],
      replace: dice.chance(0.3),
      publishedAtMs: 0,
      ...label,
    };
    if (dice.chance(0.25)) return { kind: 'configPublish', ...publication, author: tag };
    const steps = [this.step(), this.step(), this.step()];
    return {
      kind: 'releaseBegin',
      ...publication,
      plan: { steps, guard: undefined, salt: tag, limit, pins: this.pins(tag) },
    };
  }

  /** Adds and removes some of the names that readers draw. */
  private pins(salt: string): Pins {
    const some = () => Array.from({ length: 20 }, () => rankOf(salt, `pod-${Math.floor(this.dice.random() * 100)}`));
    return { added: some(), removed: some() };
  }

  private changes(tag: string): ConfigChange[] {
    const { dice } = this;
    return [...new Set([dice.pick(keys), dice.pick(keys)])].map((key) => ({
      namespace,
      key,
      content: dice.chance(0.2) ? 'delete' : { value: Buffer.from(tag), contentType: '', sha256: tag },
      ifVersion: undefined,
    }));
  }

  private step(): Step {
    const chosen = this.dice.chance(0.5) ? zones : [this.dice.pick(zones)];
    return {
      who: { services: [], zones: chosen, versions: [], expressions: [] },
      count: 0,
      percent: 50,
      by: '',
      forMs: 0,
    };
  }
}
