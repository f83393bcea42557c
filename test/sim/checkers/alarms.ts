/** Members that hold the same raise no alarm, whatever happens to them; and they do compare. */
import type { Index } from '../../../src/base/ids.js';
import type { SimMember } from '../members.js';
import type { World } from '../world.js';

export class Alarms {
  constructor(private readonly world: World) {}

  /** Who really differs was found by its chain hash before: see states.ts. */
  onStep({ id, replica }: SimMember): void {
    const [alarm] = replica?.alarms ?? [];
    if (alarm) this.world.violated('alarms', `member ${id} raises an alarm without a cause: ${alarm.message}`);
  }

  /** Whether the leader has compared all of them after this entry, or a later one. */
  haveCompared(members: readonly SimMember[], index: Index): boolean {
    const leader = members.find(({ replica }) => replica?.status().role === 'leader')?.replica;
    return (
      leader !== undefined && members.every(({ id }) => (leader['consistencyCheck']['agreed'].get(id) ?? 0) >= index)
    );
  }
}
