/** Installs each artifact outside the checkout, then runs a cluster and the README's example. */
import { mkdirSync, mkdtempSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { build } from 'esbuild';
import { afterAll, expect, inject, onTestFinished, test } from 'vitest';
import { collect, hasEnded, launch, runOrThrow, stop } from '../compat/processes.js';
import { Page, root } from '../docs/page.js';
import { until } from '../support/until.js';
import { InstalledCluster } from './cluster.js';
import { expectAuditable } from './sbom.js';
import { installedSize } from './size.js';
import { clientInstallCommand, installCommands, User } from './user.js';

const { work } = inject('fixtures');
const sizes: string[] = [];

afterAll(() => console.log(['Installed sizes, with dependencies:', ...sizes].join('\n  ')));

/** A git URL installs the last commit, without uncommitted changes. */
async function userWith(label: string, command: string): Promise<User> {
  const user = new User(12, root);
  await user.run(command);
  sizes.push(`${label}: ${installedSize(path.join(user.project, 'node_modules'))}`);
  return user;
}

async function startCluster(command: string): Promise<InstalledCluster> {
  const cluster = await InstalledCluster.create(command, work);
  onTestFinished(() => cluster.stop());
  await cluster.start();
  return cluster;
}

function readmeExample(name: string, { endpoints }: InstalledCluster): string {
  return new Page('README.md')
    .blocks('ts')
    .join('\n')
    .replace("from 'quorate'", `from '${name}'`)
    .replace('127.0.0.1:7101,127.0.0.1:7102,127.0.0.1:7103', endpoints);
}

async function expectExampleToRun(project: string, name: string, cluster: InstalledCluster): Promise<void> {
  writeFileSync(path.join(project, 'example.mjs'), readmeExample(name, cluster));
  expect(await runOrThrow([process.execPath, 'example.mjs'], { cwd: project })).toBe('hello\nfound: s1\n');
}

async function compile(project: string, file: string, ...flags: string[]): Promise<void> {
  const tsc = [process.execPath, path.join(root, 'node_modules/typescript/bin/tsc'), file, '--strict', ...flags];
  await runOrThrow([...tsc, '--module', 'nodenext', '--target', 'es2023', '--types', 'node'], { cwd: project });
}

/** Compiles against the declarations, including their own imports, and runs from bundles without node_modules. */
async function expectLibraryToWork(project: string, name: string, cluster: InstalledCluster): Promise<void> {
  await expectExampleToRun(project, name, cluster);
  writeFileSync(
    path.join(project, 'app.ts'),
    `import { connect, QuorateError } from '${name}';
    import { useClient } from '${name}/grpc';
    import { parseByFormat } from '${name}/parsers';
    import { Client, credentials } from '@grpc/grpc-js';
    async function main() {
      const quorate = connect({ endpoints: '${cluster.endpoints}' });
      useClient(quorate);
      for (const [key, text] of [['a.yaml', 'a: 1'], ['a.toml', 'a = 2']]) {
        await quorate.config.put('prod/' + key, text);
        console.log(parseByFormat((await quorate.config.get('prod/' + key))!));
      }
      console.log(await quorate.config.put('prod/a.yaml', '', { ifVersion: 0 }).catch((e) => e instanceof QuorateError));
      const port = ${cluster.endpoints.split(':').at(-1)};
      await quorate.registry.register({ namespace: 'prod', service: 'rpc', id: 'r', address: '127.0.0.1', port });
      const client = new Client('quorate:///rpc?namespace=prod', credentials.createInsecure());
      console.log(await new Promise((resolve) => client.waitForReady(Date.now() + 60_000, resolve)) ?? 'resolved');
      client.close();
      await quorate.close();
    }
    void main();`,
  );
  await compile(project, 'app.ts');
  const programs = [path.join(project, 'app.js')];
  for (const format of ['cjs', 'esm'] as const) {
    const outfile = path.join(work, format === 'cjs' ? 'bundle.cjs' : 'bundle.mjs');
    const options = { absWorkingDir: project, entryPoints: ['app.ts'], outfile, format };
    expect((await build({ ...options, bundle: true, minify: true, platform: 'node' })).warnings).toEqual([]);
    programs.push(outfile);
  }
  for (const program of programs)
    expect(await runOrThrow([process.execPath, program]), program).toBe('{ a: 1 }\n{ a: 2 }\ntrue\nresolved\n');
}

/** Jest has its own CommonJS loader, and runs tests in a separate realm. */
async function expectJestToPass(user: User, name: string, cluster: InstalledCluster): Promise<void> {
  const { project } = user;
  await user.run('npm install --save-dev jest@30');
  const source = readFileSync(new URL('jest-suite.cjs', import.meta.url), 'utf8');
  writeFileSync(path.join(project, 'client.test.cjs'), source.replaceAll("require('quorate", `require('${name}`));
  const env = { QUORATE_ENDPOINTS: cluster.endpoints };
  await runOrThrow([process.execPath, 'node_modules/jest/bin/jest.js', 'client.test.cjs'], { cwd: project, env });
}

/** Covers the parts that load files or packages at run time: the console, both worker threads and certificates. */
async function expectServerToWork(cluster: InstalledCluster): Promise<void> {
  const page = await fetch(`http://${cluster.endpoints.split(',')[0]}/`);
  expect(await page.text()).toContain('/assets/');
  await cluster.quorate('config', 'put', 'prod/base.yaml', 'a: 1');
  await cluster.quorate('config', 'put', 'prod/app.yaml', 'b: 2');
  await cluster.quorate('config', 'layers', 'prod/app.yaml', 'prod/base.yaml');
  await cluster.stop();
  await cluster.start();
  expect(await cluster.quorate('config', 'get', 'prod/app.yaml')).toContain('a: 1');
  expect(await cluster.quorate('status', '-o', 'yaml')).toContain('n3');
  await cluster.quorate('certs', 'ca');
}

async function expectTestingGuideToRun(user: User): Promise<void> {
  const { project } = user;
  await user.run('npm install --save-dev vitest@4');
  writeFileSync(path.join(project, 'guide.test.ts'), new Page('docs/guides/testing.md').blocks('ts').join('\n'));
  await compile(project, 'guide.test.ts', '--skipLibCheck', '--noEmit');
  await runOrThrow([process.execPath, 'node_modules/vitest/vitest.mjs', 'run', 'guide.test.ts'], { cwd: project });
}

/** As under npx, tsx is not installed in the project. */
async function expectDemosToRun(project: string): Promise<void> {
  const demo = [path.join(root, 'node_modules/.bin/tsx'), 'node_modules/quorate/demo/main.ts'];
  expect(await runOrThrow(demo, { cwd: project })).toContain('Nothing failed.');
  const shop = launch([...demo, '--broken'], { cwd: project });
  onTestFinished(async () => void (await stop(shop)));
  const [output, errors] = [collect(shop.stdout), collect(shop.stderr)];
  await until('the shop is open', () => {
    if (hasEnded(shop)) throw new Error(`the demo exited:\n${errors()}`);
    return output().includes('the shop is taking orders');
  });
}

for (const source of ['A tarball', 'A git URL'] as const) {
  test(`${source}, as a library`, async () => {
    const user = await userWith(source, installCommands(source).project);
    const { project } = user;
    expectAuditable(path.join(project, 'node_modules/quorate'), 'quorate');
    const cluster = await startCluster(user.projectCommand);
    await expectLibraryToWork(project, 'quorate', cluster);
    await expectJestToPass(user, 'quorate', cluster);
    await expectServerToWork(cluster);
    await cluster.stop();
    await expectTestingGuideToRun(user);
    if (source === 'A tarball') await expectDemosToRun(project);
  });

  test(`${source}, globally`, async () => {
    // With npm 10 and a git URL, tools/prepare.mjs has to repair the installation.
    const user = new User(10, root);
    const { prefix } = user;
    await user.run(installCommands(source).global);
    sizes.push(`${source}, global: ${installedSize(path.join(prefix, 'lib/node_modules'))}`);
    const cluster = await startCluster(user.globalCommand);
    await expectExampleToRun(path.join(prefix, 'lib'), 'quorate', cluster);
    await expectServerToWork(cluster);
  });
}

test.each(['quorate-client', 'quorate'])('the client package, imported as %s', async (name) => {
  const user = await userWith(`quorate-client as ${name}`, clientInstallCommand(name));
  const { project } = user;
  const { dependencies, exports } = JSON.parse(
    readFileSync(path.join(project, 'node_modules', name, 'package.json'), 'utf8'),
  );
  expect(Object.keys(dependencies)).toEqual(['@grpc/grpc-js', 'protobufjs']);
  expect(Object.keys(exports)).toEqual(['.', './grpc', './parsers']);
  expectAuditable(path.join(project, 'node_modules', name), 'quorate-client');
  const licenses = readFileSync(path.join(project, 'node_modules', name, 'dist/client/LICENSES.txt'), 'utf8');
  expect(licenses.match(/^\S+(?= \d+\.\d+\.\d+ \()/gm)).toEqual(['smol-toml', 'yaml']);
  const cluster = await startCluster(path.join(root, 'dist/bin/quorate.cjs'));
  await expectLibraryToWork(project, name, cluster);
  await expectJestToPass(user, name, cluster);
});

test.each(['tar', 'bsdtar'])('the archive, built with %s', async (tar) => {
  const directory = mkdtempSync(path.join(work, 'archive-'));
  const bin = path.join(directory, 'bin');
  mkdirSync(bin);
  symlinkSync((await runOrThrow(['which', tar])).trim(), path.join(bin, 'tar'));
  const archive = path.join(directory, 'quorate.tar.gz');
  const env = { PATH: `${bin}${path.delimiter}${process.env.PATH}` };
  await runOrThrow([process.execPath, path.join(root, 'tools/archive.mjs'), archive], { env });
  const listing = (await runOrThrow(['tar', '-tvzf', archive])).trim().split('\n');
  expect(listing.filter((line) => !line.includes(' 0/0 ') || /classic-level\/deps|\.map$/.test(line))).toEqual([]);
  await runOrThrow(['tar', '-xzf', archive, '--strip-components=1'], { cwd: directory });
  expectAuditable(directory, 'quorate');
  const cluster = await startCluster(path.join(directory, 'dist/cli/main.js'));
  await expectExampleToRun(directory, 'quorate', cluster);
  await expectServerToWork(cluster);
});
