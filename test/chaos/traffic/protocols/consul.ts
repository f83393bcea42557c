import { until } from '../../../support/until.js';
import type { Dialer } from './dialer.js';
import type { Register, Workload } from './workload.js';

export function consulWorkload(dialer: Dialer, signal: AbortSignal): Workload {
  const key = (name: string): Register => ({
    name: `key ${name}`,
    async write(value) {
      await dialer.http(value === '' ? 'DELETE' : 'PUT', `/v1/kv/${name}`, value);
    },
    read: async () => (await dialer.http('GET', `/v1/kv/${name}?raw`)) ?? '',
  });
  const service = (name: string): Register => ({
    name: `service ${name}`,
    async write(value) {
      if (value === '') await dialer.http('PUT', `/v1/agent/service/deregister/${name}`);
      else await dialer.http('PUT', '/v1/agent/service/register', { Name: name, Port: 8080, Meta: { value } });
    },
    read: async () =>
      JSON.parse(String(await dialer.http('GET', `/v1/health/service/${name}?consistent`)))[0]?.Service.Meta.value ??
      '',
  });
  return {
    protocol: 'consul',
    registers: [key('consul/a'), key('consul/b'), service('consul-a'), service('consul-b')],
    async withLock(work) {
      // Without a TTL the session holds its lock until it is destroyed.
      const { ID: session } = JSON.parse(String(await dialer.http('PUT', '/v1/session/create', { LockDelay: '0s' })));
      const destroy = () => dialer.http('PUT', `/v1/session/destroy/${session}`).catch(() => signal.aborted);
      try {
        const isHeld = (await dialer.http('PUT', `/v1/kv/consul/lock?acquire=${session}`))?.trim() === 'true';
        if (isHeld) await work();
        return isHeld;
      } finally {
        await until('the session is destroyed', destroy, Number.POSITIVE_INFINITY, 100);
      }
    },
  };
}
