/**
 * Checks instance health. A check result applies only to the registration that was checked. An instance held by
 * self-preservation is suspect, or failing if it was not passing when its lease expired. No other instance is
 * suspect.
 */
import type { LeaseId } from '../../../src/base/ids.js';
import type { ApplyResult } from '../../../src/core/machine/types.js';
import type { KeyVersion } from '../../../src/core/model/key-version.js';
import type { World } from '../world.js';

/** The health reason that simulated clients use to identify the registration that they checked. */
export function checkedReason(lease: LeaseId): string {
  return `checked ${lease}`;
}

/** The last known state of a listed or remembered instance. */
interface Known {
  readonly health: string;
  readonly held: boolean;
}

export class HealthChecker {
  private readonly ofMachine = new Set<LeaseId>();
  private readonly known = new Map<string, Known>();

  constructor(private readonly world: World) {}

  /** Called the first time any member applies an entry. */
  onApplied({ writes, changes }: ApplyResult): void {
    for (const write of writes) if (write.kind === 'lease' && write.lease?.ofMachine) this.ofMachine.add(write.id);
    for (const { changes: ofRevision } of changes)
      for (const { current } of ofRevision) {
        const [, root, name] = /^\/quorate\/(registry|guard)\/(.*)$/.exec(current.key) ?? [];
        if (root !== undefined && name !== undefined && !current.deleted) this.onInstance(name, current);
      }
  }

  private onInstance(name: string, { value, lease, modRevision }: KeyVersion): void {
    const text = Buffer.from(value).toString();
    const health = /"health":"(\w+)"/.exec(text)?.[1] ?? 'PASSING';
    const ended = /"lease":"([^"]*)"/.exec(text)?.[1];
    const held = this.ofMachine.has(lease);
    const before = this.known.get(name);
    this.known.set(name, { health, held });
    if (held !== (ended !== undefined))
      this.wrong(`${name} is on lease ${lease} and records the expired lease ${ended} at revision ${modRevision}`);
    const checked = /"healthReason":"checked ([^"]*)"/.exec(text)?.[1];
    if (checked !== undefined && checked !== (ended ?? lease))
      this.wrong(`${name} on lease ${ended ?? lease} has the health of lease ${checked} at ${modRevision}`);
    if (!held && health === 'SUSPECT') this.wrong(`${name} is suspect on lease ${lease} at ${modRevision}`);
    if (!held || !before) return;
    const fails = before.health === 'FAILING' || before.health === 'UNCHECKED';
    const right = before.held ? before.health : fails ? 'FAILING' : 'SUSPECT';
    if (health !== right)
      this.wrong(`${name} is held as ${health} at revision ${modRevision}, but was ${before.health}`);
  }

  private wrong(message: string): void {
    this.world.violated('healths', message);
  }
}
