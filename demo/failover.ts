/**
 * The demo: a compute service on a three-member cluster. Under steady traffic, the configuration changes, a bad canary
 * release is rolled back, one provider stops gracefully, another is killed, a new one starts, and the leader is killed.
 * Prints a table of request outcomes. The exit code is 0 only if no request failed.
 */
import { setTimeout as pause } from 'node:timers/promises';
import { connect } from 'quorate';
import { startCluster } from 'quorate/testing';
import { badRelease, limitsDocument } from './bad-release.js';
import { Consumer } from './consumer.js';
import { Load, type Phase } from './load.js';
import { ProviderRun } from './runs.js';
import { cleanUps, say, withTimeout } from './story.js';

const ms = (duration: number) => `${Math.round(duration)} ms`;

export async function failover(): Promise<number> {
  say('starting a cluster of three members');
  const cluster = await startCluster({ members: 3, settings: { cluster: 'demo' } });
  cleanUps.push(() => cluster.dispose());
  const quorate = connect({ endpoints: cluster.endpoints });
  cleanUps.push(async () => quorate.close());
  say(`the cluster is ready; the leader is ${await leader()}`);

  await quorate.config.put('demo/operation', 'multiply', { author: 'demo' });
  await quorate.config.put(limitsDocument, { largest: 1_000 }, { author: 'demo' });
  const [, p2, p3] = await Promise.all(['p1', 'p2', 'p3', 'p4'].map(provider));
  const list = quorate.registry.view('demo', 'compute');
  await list.ready();
  say(`providers of demo/compute are running under "quorate run": ${[...list.current.keys()].join(', ')}`);

  const consumer = new Consumer(quorate);
  await consumer.ready();
  const load = new Load(consumer, 200, 'normal operation');
  cleanUps.push(() => load.stop());
  say(`a consumer calls quorate:///compute?namespace=demo ${load.perSecond} times a second to multiply`);
  await pause(2_000);

  load.phase('operation changed');
  const inEffect = changeSeen(load);
  const published = performance.now();
  await quorate.config.put('demo/operation', 'add', { author: 'demo', comment: 'live change' });
  const acknowledgedMs = performance.now() - published;
  const changeMs = (await inEffect) - published;
  say(`demo/operation was changed to add: acknowledged after ${ms(acknowledgedMs)}, in effect after ${ms(changeMs)}`);
  await pause(2_000);

  load.phase('bad release');
  const isRolledBack = await badRelease(quorate);

  load.phase('provider stopped');
  const stopped = performance.now();
  const exitCode = await p3?.stop();
  const stopMs = performance.now() - stopped;
  say(`p3 was stopped gracefully: it drained, deregistered and exited with code ${exitCode} after ${ms(stopMs)}`);
  await pause(1_000);

  load.phase('provider killed');
  const gone = new Promise<void>((resolve) => {
    list.onChange(({ removed }) => removed.some(({ id }) => id === 'p2') && resolve());
  });
  p2?.kill();
  const providerKilled = performance.now();
  say('p2 and its "quorate run" were killed with SIGKILL; p2 stays registered until its 2 s lease expires');
  await withTimeout('the lease of p2 to expire', gone);
  const goneMs = performance.now() - providerKilled;
  say(`p2 was removed from the registry ${ms(goneMs)} after it was killed`);

  load.phase('provider added');
  await provider('p5');
  say('p5 has registered');
  await pause(1_000);

  load.phase('leader killed');
  const oldLeader = await cluster.killLeader();
  const leaderKilled = performance.now();
  say(`the leader ${oldLeader} was killed with SIGKILL`);
  await quorate.config.put('demo/note', `${oldLeader} is dead`, { author: 'demo' });
  const writeMs = performance.now() - leaderKilled;
  say(`a write succeeded ${ms(writeMs)} later; the new leader is ${await leader()}`);
  await pause(2_000);

  await load.stop();
  const registered = (await quorate.registry.listInstances('demo', 'compute')).map(({ id }) => id);
  const operation = (await quorate.config.get('demo/operation'))?.text();
  consumer.close();
  list.close();
  say(`final state: ${registered.join(', ')} are registered and the operation is ${operation}`);

  console.log(`\n${report(load.phases)}\n`);
  console.log(`configuration change in effect  ${ms(changeMs)} after it was sent`);
  console.log(`provider drained and stopped    ${ms(stopMs)} after SIGTERM`);
  console.log(`dead provider deregistered      ${ms(goneMs)} after SIGKILL (lease: 2 s)`);
  console.log(`first write after failover      ${ms(writeMs)} after the leader was killed`);
  for (const failure of load.failures) console.log(`failed: ${failure}`);
  const succeeded =
    isRolledBack && load.failures.length === 0 && registered.join() === 'p1,p4,p5' && operation === 'add';
  console.log(succeeded ? '\nNothing failed.' : '\nSomething failed.');
  return succeeded ? 0 : 1;

  async function leader(): Promise<string> {
    return (await quorate.cluster.status()).leaderName;
  }

  function provider(id: string): Promise<ProviderRun> {
    return ProviderRun.start(id, cluster.endpoints.join(','));
  }
}

/** Resolves to the time of the first response that uses the new operation. */
function changeSeen(load: Load): Promise<number> {
  const seen = new Promise<number>((resolve) => {
    load.onReply = ({ operation }) => {
      if (operation !== 'add') return;
      load.onReply = () => {};
      resolve(performance.now());
    };
  });
  return withTimeout('the new operation to take effect', seen);
}

function report(phases: readonly Phase[]): string {
  const sum = (count: (phase: Phase) => number) => phases.reduce((total, phase) => total + count(phase), 0);
  const total: Phase = {
    title: 'total',
    asked: sum(({ asked }) => asked),
    answered: sum(({ answered }) => answered),
    retried: sum(({ retried }) => retried),
    failed: sum(({ failed }) => failed),
  };
  const line = (cells: readonly (string | number)[]) =>
    cells.map((cell, i) => (i === 0 ? String(cell).padEnd(20) : String(cell).padStart(15))).join('');
  return [
    line(['REQUESTS', 'SENT', 'SUCCEEDED', 'AFTER RETRY', 'FAILED']),
    ...[...phases, total].map(({ title, asked, answered, retried, failed }) =>
      line([title, asked, answered, retried, failed]),
    ),
  ].join('\n');
}
