/**
 * Checks status overrides: whatever its owner does, an instance's status is never better than its override, and only an
 * operator can clear the override.
 */
import type { LeaseId } from '../../../src/base/ids.js';
import { parseObject } from '../../../src/base/json/json-object.js';
import type { Batch } from '../../../src/core/machine/batch.js';
import type { ApplyResult } from '../../../src/core/machine/types.js';
import type { KeyVersion } from '../../../src/core/model/key-version.js';
import { maintenanceOperator } from '../../../src/protocols/consul/agent/maintenance.js';
import type { World } from '../world.js';

const fromBest = ['UP', 'STARTING', 'DRAINING', 'DOWN'];

export class StatusOverrideChecker {
  /** The leases of status overrides. They outlive their instances by a day, which is longer than any run. */
  readonly leases = new Set<LeaseId>();
  private readonly marks = new Map<string, string>();
  private readonly inMaintenance = new Set<string>();
  private readonly listed = new Map<string, string>();

  constructor(private readonly world: World) {}

  /** Called the first time any member applies an entry. */
  onApplied({ runs }: Batch, { changes }: ApplyResult): void {
    const lifted = new Set<string>();
    for (const { requests } of runs)
      for (const { command } of requests)
        if (command.kind === 'setStatus' && command.operatorName && command.status === 'UP')
          lifted.add(`${command.namespace}/${command.service}/${command.instance}`);
    for (const { changes: ofRevision, revision } of changes) {
      // Maintenance enabled through Consul's API ends when the service is deregistered.
      for (const { current } of ofRevision) {
        const [, name = ''] = /^\/quorate\/registry\/(.*)$/.exec(current.key) ?? [];
        if (current.deleted && this.inMaintenance.has(name)) lifted.add(name);
      }
      for (const { current } of ofRevision) this.onChange(current, lifted);
      for (const { current } of ofRevision) {
        const [, name = ''] = /^\/quorate\/(?:mark|registry)\/(.*)$/.exec(current.key) ?? [];
        const [mark, status] = [this.marks.get(name), this.listed.get(name)];
        if (mark !== undefined && status !== undefined && fromBest.indexOf(status) < fromBest.indexOf(mark))
          this.world.violated(
            'marks',
            `${name} is ${status} at revision ${revision}, but an operator set it to ${mark}`,
          );
      }
    }
  }

  private onChange({ key, value, lease, deleted }: KeyVersion, lifted: ReadonlySet<string>): void {
    const [, root, name] = /^\/quorate\/(mark|registry)\/(.*)$/.exec(key) ?? [];
    if (name === undefined) return;
    if (root === 'mark' && !deleted) this.leases.add(lease);
    if (root === 'mark' && deleted && !lifted.has(name))
      this.world.violated('marks', `the status override of ${name} was removed without an operator's request`);
    if (root === 'mark' && !deleted && parseObject(value)?.operatorName === maintenanceOperator)
      this.inMaintenance.add(name);
    else if (root === 'mark') this.inMaintenance.delete(name);
    const known = root === 'mark' ? this.marks : this.listed;
    if (deleted) known.delete(name);
    else known.set(name, String(parseObject(value)?.status ?? 'UP'));
  }
}
