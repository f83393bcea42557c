/** Installs the files of a release with the manual's commands, and uses each with the archive's members. */
import { appendFileSync, cpSync, mkdirSync, mkdtempSync, readdirSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { afterAll, beforeAll, expect, inject, onTestFinished, test } from 'vitest';
import { freePort } from '../../src/testing/index.js';
import { downloadVariables } from '../../tools/download-variables.mjs';
import { Greeter } from '../clients/greeter.js';
import { lightJvm } from '../clients/languages.js';
import { runOrThrow, stop } from '../compat/processes.js';
import { root } from '../docs/page.js';
import { InstalledCluster } from '../install/cluster.js';
import { until } from '../support/until.js';
import { commandsOf, installation, version } from './installation.js';

const release = inject('release');
const work = path.dirname(release);
let cluster: InstalledCluster;

/** Returns a new directory with the downloaded files, and a shell in it. */
function download() {
  const cwd = mkdtempSync(path.join(work, 'user-'));
  cpSync(release, cwd, { recursive: true });
  const env = {
    ...downloadVariables(),
    npm_config_prefix: cwd,
    npm_config_prefer_offline: 'true',
    npm_config_audit: 'false',
  };
  return { cwd, type: (commands: string) => runOrThrow(['bash', '-ec', commands], { cwd, env }) };
}

const example = (file: string) => path.join(root, 'examples', file);

/** A guide's program must read its document, register, and find itself. */
async function expectGreeterToWork(cwd: string, ...command: string[]): Promise<void> {
  const greeter = new Greeter({ command }, await freePort(), cwd, { QUORATE_ENDPOINTS: cluster.endpoints });
  onTestFinished(async () => void (await stop(greeter.child)));
  const response = await until('the program responds', () => greeter.get('demo/greeter'), 60_000, 200);
  expect(response).toEqual({ message: 'Hello', by: greeter.id });
}

beforeAll(async () => {
  const { cwd, type } = download();
  for (const directory of ['opt', 'bin']) mkdirSync(path.join(cwd, directory));
  await type(
    commandsOf('The archive').replaceAll('sudo ', '').replaceAll('/opt', `${cwd}/opt`).replace('/usr/local', cwd),
  );
  cluster = await InstalledCluster.create(path.join(cwd, 'bin/quorate'), work);
  await cluster.start();
  await cluster.quorate('config', 'put', 'demo/greeter.json', '{"message": "Hello"}');
});
afterAll(() => cluster?.stop());

test("the release has the manual's files, and each has a checksum", async () => {
  const [, table = ''] = /^\| File \|.*\n((?:\|.*\n)+)/m.exec(installation.text) ?? [];
  const listed = [...table.matchAll(/(?<=^\| |`, )`(.+?)`/gm)].map(([, name = '']) => name.replace('VERSION', version));
  expect(readdirSync(release).sort()).toEqual(listed.sort());
  const { cwd, type } = download();
  expect((await type(commandsOf('Release files'))).match(/: OK$/gm)).toHaveLength(listed.length - 1);
  appendFileSync(path.join(cwd, 'quorate.tar.gz'), 'x');
  await expect(type(commandsOf('Release files'))).rejects.toThrow('did NOT match');
});

test('the archive', async () => {
  expect(await cluster.quorate('doctor', '--timeout', '1m')).toContain(`the members and the CLI run ${version}`);
});

test('the npm package', async () => {
  const { type } = download();
  await type(/`(npm i -g \.\/quorate-VERSION\.tgz)`/.exec(installation.text)?.[1]?.replace('VERSION', version) ?? '');
  expect(await type(`bin/quorate config get demo/greeter.json --endpoints ${cluster.endpoints}`)).toContain('Hello');
});

test('the client package', async () => {
  const { cwd, type } = download();
  writeFileSync(path.join(cwd, 'package.json'), '{}');
  writeFileSync(
    path.join(cwd, 'app.mjs'),
    `import { connect } from 'quorate';
    const quorate = connect({ endpoints: '${cluster.endpoints}' });
    console.log((await quorate.config.get('demo/greeter.json')).text());
    await quorate.close();`,
  );
  await type(commandsOf('Node.js'));
  expect(await type('node app.mjs')).toContain('Hello');
});

test('the wheel', async () => {
  const { cwd, type } = download();
  await type(`python3 -m venv .venv; . .venv/bin/activate; export PIP_NO_INDEX=1\n${commandsOf('Python')}`);
  await expectGreeterToWork(cwd, '.venv/bin/python', example('python/greeter.py'));
});

test('the jar', async () => {
  const { cwd, type } = download();
  for (const name of ['pom.xml', 'src']) cpSync(example(`java/${name}`), path.join(cwd, name), { recursive: true });
  await type(`export MAVEN_OPTS='${lightJvm.join(' ')}'\n${commandsOf('Java')}mvn -q -B package`);
  // The local repository may have had a jar from another build.
  await type(`cmp quorate-client-${version}.jar target/dependency/quorate-client-${version}.jar`);
  await expectGreeterToWork(cwd, 'java', ...lightJvm, '-jar', 'target/greeter.jar');
});

test('the Go module', async () => {
  const { cwd, type } = download();
  cpSync(example('go/main.go'), path.join(cwd, 'main.go'));
  await type(`export GOPROXY=off; go mod init example.com/greeter\n${commandsOf('Go')}go build -buildvcs=false`);
  await expectGreeterToWork(cwd, './greeter');
});
