/**
 * Runs one scenario with Consul's client agents and with `quorate agent`, on two hosts in network namespaces. Exits
 * with 1 if the programs on the hosts observe a difference, and with 2 if the comparison cannot run.
 *
 * Usage: npm run verify -- agent
 */
import { Hosts } from '../../../../support/hosts.js';
import { missingConsul } from '../../judge/agent.js';
import { canIsolate, isIsolated, rerunIsolated } from '../isolation.js';
import { hostAddresses, type Outcome, runScenario } from './scenario.js';
import { type System, startConsul, startQuorate } from './systems.js';

const serverAddress = '10.0.0.200';

process.exitCode = await main();

async function main(): Promise<number> {
  if (isIsolated) return compare();
  const obstacle = missingConsul() ?? (canIsolate() ? undefined : 'network namespaces need Linux, root and iproute2');
  if (obstacle === undefined) return rerunIsolated();
  console.error(obstacle);
  return 2;
}

async function compare(): Promise<number> {
  const consul = await run(startConsul);
  const quorate = await run(startQuorate);
  let differences = 0;
  for (const [name, value] of consul.observed) {
    const [expected, actual] = [value, quorate.observed.get(name)].map((each) => JSON.stringify(each));
    if (expected !== actual) differences++;
    console.log(
      expected === actual
        ? `same       ${name}: ${actual}`
        : `DIFFERENT  ${name}\n  Consul:  ${expected}\n  Quorate: ${actual}`,
    );
  }
  const [theirs, ours] = [consul, quorate].map(({ secondsToNoticeLostHost }) => secondsToNoticeLostHost.toFixed(1));
  console.log(`A killed host turned critical after ${theirs} s with Consul, and after ${ours} s with Quorate.`);
  console.log(`${consul.observed.size} observations, ${differences} differences`);
  return differences > 0 ? 1 : 0;
}

async function run(start: (host: string) => Promise<System>): Promise<Outcome> {
  const network = Hosts.make(Object.values(hostAddresses));
  let system: System | undefined;
  try {
    network.enter(serverAddress);
    system = await start(serverAddress);
    return await runScenario(system, network);
  } finally {
    await system?.stop();
    await network.remove();
  }
}
