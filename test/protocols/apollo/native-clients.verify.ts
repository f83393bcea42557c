/** The unmodified clients agollo (Go) and apollo-client (Rust). Their only server is the test cluster, on loopback. */
import { readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { collect, launch, runOrThrow, stop } from '../../compat/processes.js';
import { writeKeyFile } from '../../fuzz/key-file.js';
import { cargoBuild, cargoProgram } from '../../support/cargo.js';
import { TestCluster } from '../../support/cluster.js';
import { quorate } from '../../support/command.js';

const application = 'pro/shop/application.properties';
const accessKey = 'df23df3f59884980844ff3dada30fa97';
const here = (name: string) => path.join(import.meta.dirname, name);

async function startCluster(members: number): Promise<TestCluster> {
  const settings = 'apollo: { enabled: true, namespace: pro }';
  const cluster = await TestCluster.start({ members, settings, timers: 'default' });
  onTestFinished(() => cluster.stop());
  await writeKeyFile(cluster.directory);
  await command(cluster, 'secrets', 'use', 'fuzz');
  await cluster.client().config.put('apollo-keys/pro/shop', accessKey, { secret: true });
  await cluster.client().config.put(application, 'limit=1');
  return cluster;
}

async function command(cluster: TestCluster, ...line: string[]): Promise<void> {
  expect(await quorate(cluster, ...line)).toMatchObject({ code: 0 });
}

/** Starts a reader for each base path. Returns a function that waits until all have printed a value. */
function startReaders(cluster: TestCluster, program: string, bases: readonly string[]) {
  const outputs = bases.map((base) => {
    const url = `http://${cluster.endpoints[0]}${base}`;
    // Do not inherit proxy settings, which would send requests to other hosts.
    const child = launch([program, url, accessKey], { cwd: cluster.directory, env: {} });
    onTestFinished(async () => void (await stop(child, 'SIGKILL')));
    const [output, errors] = [collect(child.stdout), collect(child.stderr)];
    return () => (output() + errors()).trim().split('\n').at(-1);
  });
  return (limit: string) => expect.poll(() => outputs.map((last) => last())).toEqual(bases.map(() => `limit ${limit}`));
}

it('agollo fails over when its meta server dies, with the environment in the path and at the root', async () => {
  await runOrThrow(['go', 'build', '-buildvcs=false', '-o', 'target/reader'], { cwd: here('go') });
  const cluster = await startCluster(3);
  const { config } = cluster.client();
  const allHave = startReaders(cluster, here('go/target/reader'), ['/apollo/pro', '']);
  await allHave('1');
  await config.put(application, 'limit=2');
  await allHave('2');
  await cluster.kill('n1');
  await config.put(application, 'limit=3', { timeoutMs: 30_000 });
  await allHave('3');
});

it("Rust's client follows changes after a restore, when revisions no longer fit its IDs", async () => {
  await cargoBuild(here('rust'));
  const cluster = await startCluster(1);
  await command(cluster, 'backup', 'save', 'backup');
  await cluster.kill('n1');
  await cluster.removeData('n1');
  const settings = await readFile(cluster.settingsPath, 'utf8');
  await writeFile(cluster.settingsPath, settings.replace('cluster: test', 'cluster: restored'));
  await command(cluster, 'backup', 'restore', 'backup');
  cluster.boot('n1');
  await cluster.leader();
  const { config } = cluster.client();
  expect((await config.put(application, 'limit=2')).revision).toBeGreaterThan(2 ** 21);
  const allHave = startReaders(cluster, cargoProgram(here('rust'), 'apollo-reader'), [
    '/apollo/pro',
    '/apollo/pro/',
    '',
  ]);
  await allHave('2');
  // The client skips the read after its first notification, so a change must not come before its second poll.
  await expect.poll(async () => (await config.consumers(application)).current).toBe(1);
  for (const limit of ['3', '4']) {
    await config.put(application, `limit=${limit}`);
    await allHave(limit);
  }
});
