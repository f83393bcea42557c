/** Tests zkCli, Curator's recipes and a Kafka broker against three members. */
import type { ChildProcess } from 'node:child_process';
import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { afterEach, beforeAll, beforeEach, describe, expect, onTestFinished, test } from 'vitest';
import { TestCluster } from '../../support/cluster.js';
import { quorate } from '../../support/command.js';
import { buildProject, classpathOf, missingJava } from '../../support/java.js';
import { freePorts } from '../../support/ports.js';
import { Programs } from '../../support/programs.js';
import { runTool } from '../../support/tool.js';
import { until } from '../../support/until.js';
import { Client } from './client.js';
import { lightJava, missingZooKeeper, RealZooKeeper } from './real-zookeeper.js';

const project = path.join(import.meta.dirname, 'java');
const timeoutMs = 300_000;
const missing = missingZooKeeper ?? missingJava;
if (missingZooKeeper) console.warn(missingZooKeeper);

let java: string[];
let cluster: TestCluster;
let programs: Programs;

async function once<T>(address: string, use: (client: Client) => Promise<T>): Promise<T> {
  const client = await Client.openWithRetry(address);
  return use(client).finally(() => client.wire.close());
}

async function startKafka(broker: string, endpoints: readonly string[]): Promise<ChildProcess> {
  const file = path.join(cluster.directory, 'kafka.properties');
  const settings = [
    'broker.id=1',
    `listeners=PLAINTEXT://${broker}`,
    `log.dirs=${cluster.directory}/kafka`,
    'log.cleaner.enable=false',
    `zookeeper.connect=${endpoints.join()}/kafka`,
  ];
  await writeFile(file, settings.join('\n'));
  const kafka = programs.start('java', [...java, 'kafka.Kafka', file]);
  await once(endpoints[0] ?? '', (client) => {
    const isUp = async () => kafka.exitCode !== null || (await client.code('exists', '/kafka/controller')) === 'ok';
    return until('Kafka has a controller', isUp, timeoutMs, 200);
  });
  expect(kafka.exitCode).toBeNull();
  return kafka;
}

describe.skipIf(missing)('Java', () => {
  beforeAll(async () => {
    await buildProject(project);
    java = [...lightJava, '-cp', classpathOf(project)];
  });
  beforeEach(async () => {
    programs = new Programs();
    cluster = await TestCluster.start({ timers: 'default' });
  });
  afterEach(async (context) => {
    programs.report(context);
    await programs.endAll();
    await cluster.stop();
  });

  test('zkCli', async () => {
    const dialogue = [
      ['ls /', '[zookeeper]'],
      ['create /cli hello', 'Created /cli'],
      ['create -s -e /cli/n-', 'Created /cli/n-0000000000'],
      ['create -c /cli/box', 'Created /cli/box'],
      ['create -t 600000 /cli/brief', 'Created /cli/brief'],
      ['get -w /cli', 'hello'],
      ['set /cli again', 'type:NodeDataChanged path:/cli'],
      ['stat /cli', 'numChildren = 3'],
      ['addauth digest ann:secret\nsetAcl /cli auth::cdrwa\ngetAcl /cli', "'digest,'ann:"],
      ['whoami', 'digest: ann'],
      ['getEphemerals', '[/cli/n-0000000000]'],
      ['delete /cli', 'Node not empty: /cli'],
      ['deleteall /cli\nget /cli', 'Node does not exist: /cli'],
    ];
    const file = path.join(cluster.directory, 'typed');
    await writeFile(file, `${dialogue.map(([typed]) => typed).join('\n')}\nquit\n`);
    const line = '/usr/share/zookeeper/bin/zkCli.sh -server "$0" <"$1" 2>&1';
    const { output } = await runTool('sh', ['-c', line, cluster.endpoints.join(), file]);
    for (const [, shown] of dialogue) expect(output).toContain(shown);
  });

  test("Curator's latch, mutex, caches and discovery survive a leader failure", async () => {
    const leader = await cluster.leader();
    const addresses = [leader, ...cluster.others(leader)].map((name) => cluster.member(name).client);
    const recipes = programs.start('java', [...java, 'verify.Recipes', ...addresses]);
    await until(
      'the recipes are ready',
      () => recipes.exitCode !== null || /^ready$/m.test(programs.output),
      timeoutMs,
    );
    await cluster.kill(leader);
    await once(addresses[1] ?? '', (client) => client.must('create', '/killed'));
    await until('the recipes have finished', () => recipes.exitCode !== null, timeoutMs);
    expect(recipes.exitCode).toBe(0);
  });

  test('Kafka migrates from real ZooKeeper with its topics, and survives a leader failure', async () => {
    const real = await RealZooKeeper.start(1);
    onTestFinished(() => real.stop());
    const broker = `127.0.0.1:${await freePorts(1)}`;
    const addTopic = async (name: string) => (await runTool('java', [...java, 'verify.Topics', broker, name])).output;
    const before = await startKafka(broker, real.endpoints);
    expect(await addTopic('a')).toContain('messages: [a]');
    await programs.end(before);
    const imported = await quorate(cluster, 'import', '--from-zookeeper', real.endpoints.join());
    expect(imported).toMatchObject({ code: 0, errors: '' });
    await real.stop();

    await startKafka(broker, cluster.endpoints);
    expect(await addTopic('b')).toContain('messages: [a, b]');
    await cluster.kill(await cluster.leader());
    expect(await addTopic('c')).toContain('messages: [a, b, c]');
    const { client: address } = cluster.member(await cluster.leader());
    const epoch = await once(address, (client) => client.must('getData', '/kafka/controller_epoch'));
    expect(epoch.data, 'one controller for each start').toBe('2');
  });
});
