/** Registered programs that poll one document, on a member whose analysis runs when the test says so. */
import { present } from '../../../src/base/assert.js';
import type { CanaryOptions } from '../../../src/client/index.js';
import { instanceKey } from '../../../src/core/model/registry-keys.js';
import type { ApiOptions } from '../../../src/member/api.js';
import { startAnalysisApi } from './analysis-api.js';
import { HttpConsumer } from './http-consumer.js';

export const name = 'prod/limit';

interface FleetOptions extends Partial<ApiOptions> {
  readonly size?: number;
  readonly isChecked?: boolean;
  readonly checkTimes?: { readonly intervalMs: number; readonly timeoutMs: number };
  readonly identityOf?: (id: string) => object;
}

export async function pollingFleet({
  size = 4,
  isChecked = true,
  checkTimes,
  identityOf,
  ...options
}: FleetOptions = {}) {
  const api = await startAnalysisApi(options);
  const { replica } = api;
  const { config, registry } = api.client();
  await config.put(name, 'old');
  const start = async (id: string, health: 'PASSING' | 'FAILING' = 'PASSING') => {
    const ref = { namespace: 'prod', service: 'web', id };
    const checks = isChecked ? [{ kind: 'tcp', ...checkTimes } as const] : [];
    await registry.grant({ ...ref, address: '127.0.0.1', port: 1, checks }, { ttlMs: 3_600_000 });
    const lease = present(replica.machine.leaseOf(instanceKey('prod', 'web', id)), 'it is registered');
    const target = { namespace: 'prod', service: 'web', instance: id };
    const poller = new HttpConsumer(api.endpoint, name, identityOf?.(id) ?? { service: 'prod/web', instance: id });
    const program = {
      id,
      poller,
      check: (result: typeof health) =>
        replica.apply({
          kind: 'setHealth',
          ...target,
          lease,
          health: result,
          reason: 'HTTP 503',
          atMs: replica.machine.revision,
        }),
      setStatus: (status: 'DOWN' | 'DRAINING', operatorName?: string) =>
        replica.apply({
          kind: 'setStatus',
          ...target,
          status,
          reason: '',
          atMs: 1,
          ...(operatorName ? { operatorName } : { lease }),
        }),
      async leave() {
        replica.apply({ kind: 'deregister', ...target, lease });
        polling.delete(poller);
        await poller.poll({ leaving: 'true' });
      },
    };
    program.check(health);
    polling.add(poller);
    await poller.sync();
    return program;
  };
  const polling = new Set<HttpConsumer>();
  const programs = await Promise.all(Array.from({ length: size }, (_, i) => start(`w${i}`)));
  const sync = () => Promise.all([...polling].map((each) => each.sync()));
  const having = () => programs.filter(({ poller }) => polling.has(poller) && poller.value === 'new');
  const release = async (more: CanaryOptions = {}) => {
    const begun = await config.release(name, 'new', { steps: [{ count: 1, forMs: 60_000 }], ...more });
    await sync();
    /** Analyzes every 10 s, and returns the release afterward. */
    const analyzeFor = async (seconds: number) => {
      for (let passed = 0; passed < seconds; passed += 10) await api.judge(10_000).then(sync);
      return config.releases.get(begun);
    };
    return { begun, analyzeFor, canary: present(having()[0], 'the release has a canary') };
  };
  return { ...api, config, registry, programs, polling, start, having, release };
}
