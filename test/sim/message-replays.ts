/**
 * In some seeds, replays messages long after they were sent, as if from the buffers of closed connections or dead
 * processes. A process's first forwarded command is replayed most often, and its sender is often restarted.
 */
import type { Random } from '../../src/base/random.js';
import type { Delivery } from '../support/memory-transport.js';
import type { Faults } from './faults.js';
import type { SimMember } from './members.js';
import type { Roster } from './roster.js';
import type { Swarm } from './swarm.js';
import type { World } from './world.js';

const share = 0.3;
const maxDelayMs = 4_000;

export class MessageReplays {
  private readonly random: Random;
  private readonly enabled: boolean;
  private readonly probability: number;

  constructor(
    private readonly world: World,
    swarm: Swarm,
    private readonly roster: Roster,
    private readonly faults: Faults,
    losses: boolean,
  ) {
    this.random = world.random('ghosts');
    // No replays in seeds with data loss: a replayed message could acknowledge data that its sender no longer has.
    this.enabled = this.random() < share && swarm.every.wipe === Number.POSITIVE_INFINITY && !losses;
    this.probability = this.random() * 0.02;
  }

  /** Called for each message sent. Returns the delay in milliseconds before its replay, or undefined for no replay. */
  onCarried({ message }: Delivery): number | undefined {
    if (!this.enabled || !message || this.faults.over) return undefined;
    const { random } = this;
    const opens = message.kind === 'forward' && message.firstSequence === 1;
    if (opens && random() < 0.5) this.restart(this.roster.get(message.from));
    return random() < (opens ? 0.7 : this.probability) ? maxDelayMs * random() : undefined;
  }

  private restart(member: SimMember | undefined): void {
    if (!member) return;
    const { scope } = member;
    const { world, random, faults } = this;
    world.after(random() * 300, world.always, () => {
      if (faults.over || member.scope !== scope) return;
      member.crash(false);
      world.after(random() * 200, world.always, () => {
        if (!faults.over && member.isDown) member.start();
      });
    });
  }
}
