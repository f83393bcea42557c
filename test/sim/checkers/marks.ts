/** What an operator has set of an instance stays, whatever its owner does: no listed instance is better than its mark, and only an operator ends one. */
import type { LeaseId } from '../../../src/base/ids.js';
import type { Batch } from '../../../src/core/machine/batch.js';
import { parseObject } from '../../../src/core/machine/registry/json-object.js';
import type { Applied } from '../../../src/core/machine/types.js';
import type { KeyVersion } from '../../../src/core/model/key-version.js';
import { maintenanceOperator } from '../../../src/protocols/consul/maintenance.js';
import type { World } from '../world.js';

const fromBest = ['UP', 'STARTING', 'DRAINING', 'DOWN'];

export class Marks {
  /** Leases that marks hang on: they outlive their instances by a day, which no run lasts. */
  readonly leases = new Set<LeaseId>();
  private readonly marks = new Map<string, string>();
  private readonly inMaintenance = new Set<string>();
  private readonly listed = new Map<string, string>();

  constructor(private readonly world: World) {}

  /** An entry was applied for the first time. */
  onApplied({ runs }: Batch, { changes }: Applied): void {
    const lifted = new Set<string>();
    for (const { requests } of runs)
      for (const { command } of requests)
        if (command.kind === 'setStatus' && command.operatorName && command.status === 'UP')
          lifted.add(`${command.namespace}/${command.service}/${command.instance}`);
    for (const { changes: ofRevision, revision } of changes) {
      // Maintenance that Consul's API has enabled ends with the service.
      for (const { current } of ofRevision) {
        const [, name = ''] = /^\/quorate\/registry\/(.*)$/.exec(current.key) ?? [];
        if (current.deleted && this.inMaintenance.has(name)) lifted.add(name);
      }
      for (const { current } of ofRevision) this.onChange(current, lifted);
      for (const { current } of ofRevision) {
        const [, name = ''] = /^\/quorate\/(?:mark|registry)\/(.*)$/.exec(current.key) ?? [];
        const [mark, status] = [this.marks.get(name), this.listed.get(name)];
        if (mark !== undefined && status !== undefined && fromBest.indexOf(status) < fromBest.indexOf(mark))
          this.world.violated('marks', `${name} is ${status} at ${revision}, an operator has set ${mark}`);
      }
    }
  }

  private onChange({ key, value, lease, deleted }: KeyVersion, lifted: ReadonlySet<string>): void {
    const [, root, name] = /^\/quorate\/(mark|registry)\/(.*)$/.exec(key) ?? [];
    if (name === undefined) return;
    if (root === 'mark' && !deleted) this.leases.add(lease);
    if (root === 'mark' && deleted && !lifted.has(name))
      this.world.violated('marks', `the mark of ${name} has ended, and no operator has said so`);
    if (root === 'mark' && !deleted && parseObject(value)?.operatorName === maintenanceOperator)
      this.inMaintenance.add(name);
    else if (root === 'mark') this.inMaintenance.delete(name);
    const known = root === 'mark' ? this.marks : this.listed;
    if (deleted) known.delete(name);
    else known.set(name, String(parseObject(value)?.status ?? 'UP'));
  }
}
