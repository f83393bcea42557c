/**
 * Runs one scenario with Consul's client agents and with `quorate agent`, on two hosts in network namespaces. Exits
 * with 1 if the programs on the hosts observe a difference, and with 2 if the comparison cannot run.
 *
 * Usage: npm run verify -- agent
 */
import { fork } from 'node:child_process';
import { once } from 'node:events';
import { missingConsul } from '../../judge/agent.js';
import { canIsolate, isIsolated, rerunIsolated } from '../isolation.js';
import type { Outcome } from './scenario.js';

process.exitCode = await main();

async function main(): Promise<number> {
  if (isIsolated) return compare();
  const obstacle = missingConsul() ?? (canIsolate() ? undefined : 'network namespaces need Linux, root and iproute2');
  if (obstacle === undefined) return rerunIsolated();
  console.error(obstacle);
  return 2;
}

async function compare(): Promise<number> {
  const [consul, quorate] = await Promise.all([run('consul'), run('quorate')]);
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

/** Each system gets a network namespace of its own, so that both can use the same addresses at the same time. */
async function run(system: 'consul' | 'quorate'): Promise<Outcome> {
  const child = fork(new URL('side-main.ts', import.meta.url), [system], {
    execPath: 'unshare',
    execArgv: ['--net', process.execPath, ...process.execArgv],
    serialization: 'advanced',
  });
  let outcome: Outcome | undefined;
  child.once('message', (message: Outcome) => {
    outcome = message;
  });
  const [code] = await once(child, 'close');
  if (code !== 0 || !outcome) throw new Error(`the scenario failed with ${system}`);
  return outcome;
}
