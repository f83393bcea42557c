import { expect, it } from 'vitest';
import { present } from '../../../../src/base/assert.js';
import { healthCheckFromJson } from '../../../../src/core/model/health-check.js';
import { instanceKey } from '../../../../src/core/model/registry-keys.js';
import { register } from '../../../support/registered.js';
import { startMember } from '../member.js';

it('reports failing hosts as healthy exactly while the service is in panic mode', async () => {
  const { replica, http } = await startMember();
  const name = { namespace: 'default', service: 'shop' };
  const report = (port: number, health: 'PASSING' | 'FAILING') => {
    const instance = String(port);
    const lease = present(replica.machine.leaseOf(instanceKey('default', 'shop', instance)), 'it is registered');
    replica.apply({ kind: 'setHealth', ...name, instance, lease, health, reason: '', atMs: 1 });
  };
  for (const port of [1, 2, 3]) {
    register(replica, {
      ...name,
      id: String(port),
      address: '127.0.0.1',
      port,
      checks: [healthCheckFromJson({ tcp: {} })],
    });
    report(port, 'PASSING');
  }
  const steps = [
    [1, 'FAILING', [2, 3], false],
    [2, 'FAILING', [1, 2, 3], true],
    [3, 'FAILING', [1, 2, 3], true],
    [1, 'PASSING', [1, 2, 3], true],
    [2, 'PASSING', [1, 2], false],
  ] as const;
  for (const [changed, health, ports, reachProtectionThreshold] of steps) {
    report(changed, health);
    const list = await http('GET', 'v1/ns/instance/list', { serviceName: 'shop', healthyOnly: 'true' });
    expect(list.json()).toMatchObject({
      reachProtectionThreshold,
      hosts: ports.map((port) => ({ port, healthy: true })),
    });
  }
});
