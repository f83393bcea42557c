import { steadyCost } from '../steady-cost.js';
import type { Api } from './api.js';

export interface Load {
  readonly services: number;
  /** The interval between one service's check updates. */
  readonly everyMs: number;
  readonly seconds: number;
}

const atOnce = 50;
const registered = new WeakSet<Api>();

/**
 * Registers the services on first use, and measures the fraction of a core that each process uses while they update
 * their checks.
 */
export async function reportCost(
  api: Api,
  pids: readonly number[],
  { services, everyMs, seconds }: Load,
): Promise<number[]> {
  if (!registered.has(api)) await register(api, services);
  registered.add(api);
  let next = 0;
  const report = () => api.put(`agent/check/pass/service:s${next++ % services}`);
  return steadyCost(pids, report, services / everyMs, seconds);
}

async function register(api: Api, services: number): Promise<void> {
  let next = 0;
  const one = async (): Promise<void> => {
    while (next < services) {
      const Name = `s${next++}`;
      await api.put('agent/service/register', { Name, Port: 80, Check: { TTL: '60s', Status: 'passing' } });
    }
  };
  await Promise.all(Array.from({ length: atOnce }, one));
}
