/**
 * Runs the command of the systemd unit, and that of the chart's pod, with the files of docs/guides/regions.md.
 * Directories stand in for /etc/quorate and for the pod's volumes.
 */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { parse, parseAllDocuments } from 'yaml';
import { packageFile } from '../../../src/base/package.js';
import { connect, type QuorateClient } from '../../../src/client/index.js';
import { removeDirectory, temporaryDirectory } from '../../../src/testing/cleanup.js';
import { freePort, until } from '../../../src/testing/index.js';
import { collect, hasEnded, launch, stop } from '../../compat/processes.js';
import { Page } from '../../docs/page.js';
import { TestCluster } from '../../support/cluster.js';
import { succeed } from '../podman.js';

const page = new Page('docs/guides/regions.md');
const directory = temporaryDirectory();
const save = (name: string, text: string) => writeFileSync(path.resolve(directory, name), text, { mode: 0o640 });
const cleanups: (() => Promise<unknown>)[] = [() => removeDirectory(directory)];
let eu: Awaited<ReturnType<typeof startRegion>>;
let us: typeof eu;

async function startRegion(name: string, tokenFile: string, grants: string[]) {
  const cluster = await TestCluster.start({ members: 1, tls: true, cluster: name });
  const login = { user: 'root', password: `only for ${name} in this test` };
  const admin: QuorateClient = connect({ endpoints: cluster.endpoints, tls: cluster.tls, ...login });
  cleanups.push(() => admin.close().then(() => cluster.stop()));
  await cluster.client().auth.enable(login.user, login.password);
  save(tokenFile, (await admin.auth.createToken('sync', { grants })).secret);
  save(`${name}-ca.crt`, readFileSync(path.join(cluster.directory, 'certs/ca.crt'), 'utf8'));
  return { admin, endpoint: cluster.endpoints.join() };
}

const withAddresses = (text: string) => text.replace(/eu-\d:7101/g, eu.endpoint).replace(/us-\d:7101/g, us.endpoint);

/** Runs a replica until it has failed a service over. */
async function failOver(service: string, line: readonly string[], env: Record<string, string>): Promise<void> {
  await eu.admin.registry.register({ namespace: 'prod', service, id: 'a', address: '127.0.0.1', port: 9 });
  const listen = `127.0.0.1:${await freePort()}`;
  const words = line.map((word) =>
    word.replace('/usr/local/bin/quorate', packageFile('dist/cli/main.js')).replace(/0\.0\.0\.0:\d+/, listen),
  );
  const child = launch(words, { env: { PATH: process.env.PATH, ...env } });
  onTestFinished(async () => void (await stop(child)));
  const logs = [collect(child.stdout), collect(child.stderr)];
  await until('the remote instance is listed', async () => {
    if (hasEnded(child)) throw new Error(logs.map((log) => log()).join(''));
    return (await us.admin.registry.listInstances('prod', service)).some(({ id }) => id === 'eu.a');
  });
  await until('the replica is ready', async () => (await fetch(`http://${listen}/readyz`)).ok);
  expect(await stop(child)).toBe(0);
}

beforeAll(async () => {
  // Each file of this suite starts in an empty network namespace.
  await succeed(['ip', 'link', 'set', 'lo', 'up']);
  eu = await startRegion('eu', 'source.token', ['service read prod/pay*']);
  us = await startRegion('us', 'local.token', ['service register prod/pay*', 'service register quorate-sync/eu']);
});
afterAll(async () => {
  for (const cleanup of cleanups.reverse()) await cleanup();
});

test('the systemd unit fails a service over', async () => {
  const block = (language: string) => page.blocks(language, 'With systemd').join('');
  const unit = readFileSync(packageFile('deploy/systemd/quorate-region-sync.service'), 'utf8');
  const setting = (name: string, text = unit) => new RegExp(`^${name}=(.*)`, 'm').exec(text)?.[1] ?? `no ${name}`;
  const [variable = '', file = ''] = setting('Environment').split('=');
  for (const named of [file, setting('EnvironmentFile')]) expect(page.text).toContain(`\`${named}\``);
  save(path.basename(file), withAddresses(block('json')));
  const line = setting('ExecStart').replace('$QUORATE_OPTIONS', setting('QUORATE_OPTIONS', block('ini')));
  await failOver('pay-systemd', line.split(' '), { [variable]: file.replace('/etc/quorate', directory) });
});

test("the chart's pod fails a service over", async () => {
  const block = (language: string) => page.blocks(language, 'With Helm').join('');
  const values = parse(withAddresses(block('yaml')));
  values.regionSync.tokenSecret = 'us-token';
  values.connection = { endpoints: [`https://${us.endpoint}`], caConfigMap: 'us-ca' };
  const script = `kubectl() { command kubectl "$@" --dry-run=client --output=yaml && echo ---; }
    set -e
    ${block('sh')}
    kubectl create secret generic us-token --from-file=token=local.token
    kubectl create configmap us-ca --from-file=ca.crt=us-ca.crt
    helm template quorate "$0" --show-only=templates/region-sync.yaml --values=-`;
  const options = { cwd: directory, input: JSON.stringify(values) };
  const text = await succeed(['bash', '-c', script, packageFile('deploy/helm/quorate')], options);
  const objects = parseAllDocuments(text).flatMap((document) => document.toJS() ?? []);
  const { containers, volumes } = objects.find(({ kind }) => kind === 'Deployment').spec.template.spec;
  const [{ command, args, env, volumeMounts }] = containers;
  for (const { name, mountPath } of volumeMounts) {
    const mount = path.join(directory, mountPath);
    mkdirSync(mount, { recursive: true });
    for (const { secret, configMap } of volumes.find((each: { name: string }) => each.name === name).projected
      .sources) {
      const source = secret ?? configMap;
      const { data } = objects.find((each) => each.data && each.metadata.name === source.name);
      for (const { key, path: file } of source.items ?? Object.keys(data).map((key) => ({ key, path: key })))
        save(path.join(mount, file), secret ? atob(data[key]) : data[key]);
    }
  }
  const variables = env.map(({ name, value }: Record<string, string>) => [
    name,
    value?.replace(/^\//, `${directory}/`),
  ]);
  await failOver('pay-helm', [...command, ...args], Object.fromEntries(variables));
});
