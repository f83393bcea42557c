/** Reduces a failing scenario to the faults and work that its violation needs. */
import type { Checker } from './oracle.js';
import type { Scenario } from './scenario.js';
import { play } from './simulation.js';

export async function shrink(scenario: Scenario, checker: Checker): Promise<Scenario> {
  for (const simpler of simplificationsOf(scenario)) {
    const { violations } = await play(simpler);
    if (violations.some((each) => each.checker === checker)) return shrink(simpler, checker);
  }
  return scenario;
}

function* simplificationsOf(scenario: Scenario): Generator<Scenario> {
  const { faults, work, link, credentials, members } = scenario;
  for (const fault of faults) yield { ...scenario, faults: faults.filter((each) => each !== fault) };
  if (work.length > 1) for (const item of work) yield { ...scenario, work: work.filter((each) => each !== item) };
  if (credentials !== 'none') yield { ...scenario, credentials: 'none' };
  if (members > 3) yield { ...scenario, members: 3 };
  if (link.burstBytes > 0) yield { ...scenario, link: { ...link, burstBytes: 0 } };
  if (link.rttMs > 2) yield { ...scenario, link: { ...link, rttMs: 2 } };
  if (link.bytesPerSecond < 1e8) yield { ...scenario, link: { ...link, bytesPerSecond: 1e8 } };
}
