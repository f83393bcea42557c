import type { Guard } from '../../../health/probe.js';
import { current } from '../../../instances/range-query.js';
import type { Machine } from '../../../machine/machine.js';
import { type CheckDefinition, nodeKey } from '../../../model/agent-record.js';
import { indexedInstance } from '../index-records.js';
import { serviceKey } from '../names.js';
import { type CheckView, nodeOfVersion, serviceOf } from '../views.js';
import type { AgentProbe, Finding } from './probe.js';

/** Copies the worst state of another service, or of a node. */
export class AliasProbe implements AgentProbe {
  constructor(
    private readonly definition: CheckDefinition,
    private readonly ownNode: string,
    private readonly machine: () => Machine,
  ) {}

  run(done: (finding: Finding) => void, guard: Guard): () => void {
    const later = setImmediate(guard(() => done(this.look())));
    return () => clearImmediate(later);
  }

  private look(): Finding {
    const { aliasNode: node = this.ownNode, aliasService } = this.definition;
    const machine = this.machine();
    const version = current(machine, nodeKey(node));
    const checks: CheckView[] = version ? [...nodeOfVersion(version).checks] : [];
    if (aliasService !== undefined) {
      const pointer = current(machine, serviceKey(node, aliasService));
      const service = pointer && indexedInstance(machine, pointer);
      if (!service) return { status: 'critical', output: `there is no service ${aliasService} on ${node}` };
      checks.push(...serviceOf(service).checks);
    }
    const failing =
      checks.find(({ status }) => status === 'critical') ?? checks.find(({ status }) => status === 'warning');
    if (!failing) return { status: 'passing', output: 'All checks passing.' };
    // Who reads this check may not be allowed to read the other.
    if (machine.auth.enabled) return { status: failing.status, output: 'Aliased check failing.' };
    return {
      status: failing.status,
      output: `Aliased check ${JSON.stringify(failing.name)} failing: ${failing.output ?? ''}`,
    };
  }
}
