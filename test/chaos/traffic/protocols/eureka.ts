import type { Dialer } from './dialer.js';
import type { Register, Workload } from './workload.js';

export function eurekaWorkload(dialer: Dialer): Workload {
  // Eureka ignores a registration older than its current one, so timestamps follow the order in which writes start.
  let lastDirtyTimestamp = Date.now();
  const instance = (app: string, readPath: string): Register => ({
    name: `instance of ${app}`,
    async write(value) {
      const info = {
        app,
        instanceId: 'one',
        hostName: 'localhost',
        ipAddr: '127.0.0.1',
        dataCenterInfo: { name: 'MyOwn' },
        leaseInfo: { durationInSecs: 3_600 },
        metadata: { value },
        lastDirtyTimestamp: ++lastDirtyTimestamp,
      };
      if (value === '') await dialer.http('DELETE', `/eureka/apps/${app}/one`);
      else await dialer.http('POST', `/eureka/apps/${app}`, { instance: info });
    },
    read: async () => /"value":"(.*?)"/.exec((await dialer.http('GET', readPath)) ?? '')?.[1] ?? '',
  });
  // A list comes from the member's mirror of the registry, a single instance from its state machine.
  const registers = [instance('LISTED', '/eureka/apps/LISTED'), instance('SINGLE', '/eureka/apps/SINGLE/one')];
  return { protocol: 'eureka', registers };
}
