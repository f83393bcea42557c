/** Random writes to the agent of one host. */
import type { Dice } from '../../../etcd/fuzz/dice.js';
import { initialStatus, serviceFields, serviceIds, serviceNames, sharedCheckIds, usualName } from './names.js';

export class AgentCalls {
  /** Services that may have been registered under a different name. */
  private readonly renamed = new Set<string>();

  /** The services that may be in maintenance. */
  private readonly drained = new Set<string>();

  constructor(private readonly dice: Dice) {}

  cleanup(): string[] {
    return [
      ...serviceIds.map((id) => `PUT /v1/agent/service/deregister/${id}`),
      ...sharedCheckIds.map((id) => `PUT /v1/agent/check/deregister/${id}`),
      'PUT /v1/agent/maintenance?enable=false',
    ];
  }

  service(): string[] {
    const { dice } = this;
    const id = dice.pick(serviceIds);
    const deregister = `PUT /v1/agent/service/deregister/${id}`;
    return dice.weighted<() => string[]>([
      [16, () => this.register(id)],
      [2, () => [deregister]],
      [1, () => [deregister, deregister]],
      [1, () => [deregister, `PUT /v1/agent/check/pass/service:${id}`]],
    ])();
  }

  check(): string {
    const { dice } = this;
    const id = this.checkId();
    // Each status has a fixed output, because an output change without a status change is stored late.
    const [verb, status] = dice.pick([
      ['pass', 'passing'],
      ['warn', 'warning'],
      ['fail', 'critical'],
    ]);
    const update = { Status: status, Output: `is-${status}` };
    const definition = {
      ID: dice.pick(sharedCheckIds),
      Name: dice.pick(['one', 'two']),
      ...(dice.chance(0.7) && { ServiceID: dice.pick(serviceIds) }),
      ...this.ttlCheck(),
      // Consul briefly applies this status to an existing check, so `critical` would end its sessions now and then.
      Status: dice.pick(['passing', 'warning']),
    };
    return dice.weighted([
      [5, `PUT /v1/agent/check/${verb}/${id}?note=${update.Output}`],
      [2, `PUT /v1/agent/check/update/${id} ${JSON.stringify(update)}`],
      [3, `PUT /v1/agent/check/register ${JSON.stringify(definition)}`],
      [1, `PUT /v1/agent/check/deregister/${id}`],
    ]);
  }

  maintenance(): string {
    const { dice } = this;
    const id = dice.pick(serviceIds);
    this.drained.add(id);
    const target = dice.chance(0.75) ? `service/maintenance/${id}` : 'maintenance';
    return `PUT /v1/agent/${target}?enable=${dice.pick(['true&reason=one', 'true&reason=two', 'true', 'false', 'false'])}`;
  }

  /** Returns the session fields that specify its checks. */
  sessionChecks(): object {
    const id = this.checkId();
    return this.dice.weighted<object>([
      [3, {}],
      [1, { Checks: [] }],
      [3, { Checks: [id] }],
      [1, { NodeChecks: ['serfHealth', id] }],
      [2, { ServiceChecks: [{ ID: id }] }],
    ]);
  }

  private register(id: string): string[] {
    const { dice } = this;
    const name = dice.chance(0.15) ? dice.pick(serviceNames) : usualName(id);
    if (name !== usualName(id)) this.renamed.add(id);
    const checks = dice.weighted<() => object>([
      [2, () => ({})],
      [5, () => ({ Check: this.ttlCheck() })],
      [3, () => ({ Check: { CheckID: dice.pick(sharedCheckIds), ...this.ttlCheck() } })],
      [1, () => ({ Checks: [this.ttlCheck(), { CheckID: dice.pick(sharedCheckIds), ...this.ttlCheck() }] })],
    ])();
    // In Consul, a check that a renamed service keeps stays listed under the old name. The scripts cover that.
    const query = this.renamed.has(id) || dice.chance(0.3) ? '?replace-existing-checks' : '';
    const body = { ID: id, Name: name, ...serviceFields(dice), ...checks };
    // Consul would also drop the maintenance check. The scripts cover that, too.
    const before = query !== '' && this.drained.has(id) ? [`PUT /v1/agent/service/maintenance/${id}?enable=false`] : [];
    return [...before, `PUT /v1/agent/service/register${query} ${JSON.stringify(body)}`];
  }

  /** Returns a TTL check that never expires during a run, because the servers would expire it at different times. */
  private ttlCheck(): object {
    const { dice } = this;
    return {
      TTL: dice.pick(['1h', '2h']),
      ...(dice.chance(0.8) && { Status: initialStatus(dice) }),
      ...(dice.chance(0.2) && { Notes: dice.pick(['one', 'two']) }),
    };
  }

  private checkId(): string {
    const { dice } = this;
    if (dice.chance(0.4)) return dice.pick(sharedCheckIds);
    return `service:${dice.pick(serviceIds)}${dice.chance(0.1) ? ':1' : ''}`;
  }
}
