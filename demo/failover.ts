/**
 * The demo: a compute service on a cluster of three. While calls flow, the configuration changes, a bad release is taken back, a provider is stopped
 * in order, another one dies, a new one comes, and the leader dies.
 * Ends with a table of what became of the requests; the exit code is 0 only if none of them failed.
 */
import { setTimeout as pause } from 'node:timers/promises';
import { connect } from 'quorate';
import { badRelease, limitsDocument } from './bad-release.js';
import { Cluster } from './cluster.js';
import { Consumer } from './consumer.js';
import { Load, type Phase } from './load.js';
import { ProviderRun } from './runs.js';
import { cleanUps, inTime, say } from './story.js';

const ms = (duration: number) => `${Math.round(duration)} ms`;

export async function failover(): Promise<number> {
  say('starting a cluster of three members');
  const cluster = await Cluster.start('demo');
  cleanUps.push(() => cluster.stop());
  const quorate = connect({ endpoints: cluster.endpoints });
  cleanUps.push(async () => quorate.close());
  say(`the cluster is ready, ${await leader()} leads`);

  await quorate.config.put('demo/operation', 'multiply', { author: 'demo' });
  await quorate.config.put(limitsDocument, { largest: 1_000 }, { author: 'demo' });
  const [, p2, p3] = await Promise.all(['p1', 'p2', 'p3', 'p4'].map(provider));
  const list = quorate.registry.view('demo', 'compute');
  await list.ready();
  say(`providers of demo/compute run under "quorate run": ${[...list.current.keys()].join(', ')}`);

  const consumer = new Consumer(quorate);
  await consumer.ready();
  const load = new Load(consumer, 200, 'all is well');
  cleanUps.push(() => load.stop());
  say(`a consumer calls quorate:///compute?namespace=demo ${load.perSecond} times a second to multiply`);
  await pause(2_000);

  load.phase('operation changed');
  const inForce = changeSeen(load);
  const published = performance.now();
  await quorate.config.put('demo/operation', 'add', { author: 'demo', comment: 'live change' });
  const acknowledgedMs = performance.now() - published;
  const changeMs = (await inForce) - published;
  say(`demo/operation was changed to add: acknowledged after ${ms(acknowledgedMs)}, first sum after ${ms(changeMs)}`);
  await pause(2_000);

  load.phase('bad release');
  const isTakenBack = await badRelease(quorate);

  load.phase('provider stopped');
  const stopped = performance.now();
  const exitCode = await p3?.stop();
  const stopMs = performance.now() - stopped;
  say(`p3 was told to stop: drained, deregistered and ended with exit code ${exitCode} after ${ms(stopMs)}`);
  await pause(1_000);

  load.phase('provider killed');
  const gone = new Promise<void>((resolve) => {
    list.onChange(({ removed }) => removed.some(({ id }) => id === 'p2') && resolve());
  });
  p2?.kill();
  const providerKilled = performance.now();
  say('p2 and its "quorate run" were killed with -9; it keeps its place in the list until its lease of 2 s is over');
  await inTime('p2 to leave the list', gone);
  const goneMs = performance.now() - providerKilled;
  say(`p2 left the list ${ms(goneMs)} after its death`);

  load.phase('provider added');
  await provider('p5');
  say('p5 has come');
  await pause(1_000);

  load.phase('leader killed');
  const oldLeader = await leader();
  cluster.kill(oldLeader);
  const leaderKilled = performance.now();
  say(`the leader ${oldLeader} was killed with -9`);
  await quorate.config.put('demo/note', `${oldLeader} is dead`, { author: 'demo' });
  const writeMs = performance.now() - leaderKilled;
  say(`a write went through ${ms(writeMs)} after that; ${await leader()} leads now`);
  await pause(2_000);

  await load.stop();
  const registered = (await quorate.registry.listInstances('demo', 'compute')).map(({ id }) => id);
  const operation = (await quorate.config.get('demo/operation'))?.text();
  consumer.close();
  list.close();
  say(`at the end ${registered.join(', ')} are registered and the operation is ${operation}`);

  console.log(`\n${report(load.phases)}\n`);
  console.log(`new configuration in force     ${ms(changeMs)} after it was sent`);
  console.log(`provider stopped               ${ms(stopMs)} after it was told to: drained first`);
  console.log(`dead provider out of the list  ${ms(goneMs)} after its death (lease: 2 s)`);
  console.log(`a write went through           ${ms(writeMs)} after the leader's death`);
  for (const failure of load.failures) console.log(`failed: ${failure}`);
  const well = isTakenBack && load.failures.length === 0 && registered.join() === 'p1,p4,p5' && operation === 'add';
  console.log(well ? '\nNothing failed.' : '\nSomething failed.');
  return well ? 0 : 1;

  async function leader(): Promise<string> {
    return (await quorate.cluster.status()).leaderName;
  }

  function provider(id: string): Promise<ProviderRun> {
    return ProviderRun.start(id, cluster.endpoints);
  }
}

/** The moment at which the first answer to the new operation came. */
function changeSeen(load: Load): Promise<number> {
  const seen = new Promise<number>((resolve) => {
    load.onAnswer = ({ operation }) => {
      if (operation !== 'add') return;
      load.onAnswer = () => {};
      resolve(performance.now());
    };
  });
  return inTime('the new operation to be in force', seen);
}

function report(phases: readonly Phase[]): string {
  const sum = (count: (phase: Phase) => number) => phases.reduce((total, phase) => total + count(phase), 0);
  const total: Phase = {
    title: 'in all',
    asked: sum(({ asked }) => asked),
    answered: sum(({ answered }) => answered),
    retried: sum(({ retried }) => retried),
    failed: sum(({ failed }) => failed),
  };
  const line = (cells: readonly (string | number)[]) =>
    cells.map((cell, i) => (i === 0 ? String(cell).padEnd(20) : String(cell).padStart(15))).join('');
  return [
    line(['REQUESTS', 'ASKED', 'ANSWERED', 'BY A RETRY', 'FAILED']),
    ...[...phases, total].map(({ title, asked, answered, retried, failed }) =>
      line([title, asked, answered, retried, failed]),
    ),
  ].join('\n');
}
