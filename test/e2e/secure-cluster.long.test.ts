/**
 * Builds a secure three-host cluster with the exact commands in docs/operations/security.md, and checks who can
 * connect.
 */
import { mkdir, mkdtemp, rename, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { Page } from '../docs/page.js';
import { canCreateHosts, Hosts } from '../support/hosts.js';
import { missingTool } from '../support/tool.js';
import { until } from '../support/until.js';

const main = fileURLToPath(new URL('../../dist/cli/main.js', import.meta.url));
const [first, second, third] = ['10.0.0.1', '10.0.0.2', '10.0.0.3'] as const;
const addresses = [first, second, third];
const asRoot = { QUORATE_USER: 'root', QUORATE_PASSWORD_FILE: 'certs/root.password' };
const rootLogin = 'root:$(cat certs/root.password)';

const [setup = '', status = ''] = new Page('docs/operations/security.md').blocks('sh', 'Set up TLS with join files');

if (!canCreateHosts)
  console.warn('skipped: a cluster on three machines needs network namespaces (Linux, root, iproute2)');

describe.skipIf(!canCreateHosts)('members on three hosts', { timeout: 120_000 }, () => {
  let hosts: Hosts;
  let directory: string;
  let environment: NodeJS.ProcessEnv;
  const outputs = new Map<string, string>();

  /** Runs a shell command on that host, in the operator's directory. */
  const shell = (address: string, line: string) =>
    hosts.run(address, ['sh', '-c', line], { cwd: directory, env: { ...environment, ...asRoot } });

  beforeAll(async () => {
    directory = await mkdtemp(path.join(tmpdir(), 'quorate-'));
    const programs = path.join(directory, 'bin');
    await mkdir(programs);
    await writeFile(path.join(programs, 'quorate'), `#!/bin/sh\nexec ${process.execPath} ${main} "$@"\n`, {
      mode: 0o755,
    });
    environment = { ...process.env, PATH: `${programs}:${process.env.PATH}` };
    hosts = Hosts.make(addresses);
    for (const line of setup.split('\n').filter((each) => each.startsWith('quorate '))) {
      const [, file] = /--join-file (\S+)/.exec(line) ?? [];
      if (file === undefined) {
        const printed = await shell(first, line);
        expect(printed).not.toContain('error');
        continue;
      }
      const address = addresses[Number(/\d/.exec(file)?.[0]) - 1] ?? '';
      const home = path.join(directory, address);
      await mkdir(home);
      await rename(path.join(directory, file), path.join(home, file));
      const child = hosts.start(address, ['sh', '-c', `exec ${line}`], {
        cwd: home,
        env: environment,
        stdio: ['ignore', 'pipe', 'pipe'],
      });
      const collect = (chunk: Buffer) => void outputs.set(address, (outputs.get(address) ?? '') + chunk.toString());
      child.stdout?.on('data', collect);
      child.stderr?.on('data', collect);
      await until(`${address} is up`, () => outputs.get(address)?.includes('member is up'));
    }
    await until('all are voters', async () => {
      const text = await shell(
        first,
        `quorate cluster members --endpoints https://${first}:7101 --cacert certs/ca.crt --json`,
      );
      const { members } = JSON.parse(text) as { members: { learner: boolean }[] };
      return members.length === 3 && members.every(({ learner }) => !learner);
    });
  });
  afterAll(async () => {
    await hosts?.remove();
    await rm(directory, { recursive: true, force: true });
  });

  test('form one cluster for a client that trusts its CA', async () => {
    expect(await shell(first, status)).toContain('leader');
    const tls = `--endpoints https://${second}:7101 --cacert certs/ca.crt`;
    expect(await shell(first, `quorate config put a/b hello ${tls} && quorate config get a/b ${tls}`)).toContain(
      'hello',
    );
    expect(await shell(third, `curl -s --cacert certs/ca.crt https://${first}:7101/readyz`)).toBe('ok\n');
    expect(
      await shell(third, `openssl s_client -connect ${first}:7101 -CAfile certs/ca.crt </dev/null 2>&1`),
    ).toContain('Verify return code: 0 (ok)');
  });

  test.skipIf(missingTool('etcdctl', 'etcd-client') !== undefined)('serve etcdctl with its own flags', async () => {
    // On a busy host, the login can take longer than the default of 2 s.
    const patience = '--dial-timeout 30s --command-timeout 30s';
    const tls = `--endpoints https://${third}:7101 --cacert certs/ca.crt --user ${rootLogin} ${patience}`;
    const line = `ETCDCTL_API=3 etcdctl ${tls} put k v && ETCDCTL_API=3 etcdctl ${tls} get k`;
    expect(await shell(second, line)).toBe('OK\nk\nv\n');
    // Clients that discover members connect to these URLs.
    expect(await shell(second, `ETCDCTL_API=3 etcdctl ${tls} member list`)).toContain('https://10.0.0.1:7101');
  });

  test.skipIf(missingTool('grpcurl', 'grpcurl') !== undefined)('serve grpcurl', async () => {
    const header = `"authorization: Basic $(printf %s ${rootLogin} | base64)"`;
    const line = `grpcurl -cacert certs/ca.crt -H ${header} ${first}:7101 quorate.v1.ClusterService/ListMembers`;
    expect(await shell(second, line)).toContain('"name": "n1"');
  });

  test('give advice to clients that do not use TLS or do not trust the CA', async () => {
    expect(await shell(second, `curl -s http://${first}:7101/readyz`)).toContain('use https://');
    for (const endpoint of [`${first}:7101`, `https://${first}:7101`])
      expect(await shell(second, `quorate config get a/b --endpoints ${endpoint} --timeout 2s`)).toMatch(
        /^error: .*--cacert/,
      );
    expect(await shell(second, `curl -sS https://${first}:7101/readyz`)).toMatch(/certificate/);
    await until('the connections are logged', () => /10.0.0.2:\d+ does not use TLS/.test(outputs.get(first) ?? ''));
  });

  test('accept only member certificates on the peer port', async () => {
    await shell(first, 'quorate certs client eve');
    const own = '--cert certs/client-eve.crt --key certs/client-eve.key';
    const responded = await shell(first, `curl -sS --cacert certs/ca.crt ${own} https://${second}:7201/ 2>&1`);
    expect(responded).toMatch(/a certificate that is not a member certificate/);
    expect(await shell(first, `curl -sS http://${second}:7201/`)).toContain('use https://');
  });

  test('continue while the bootstrap member is partitioned, and let it rejoin', async () => {
    const at = (address: string, line: string, timeout = '60s') =>
      shell(address, `quorate config ${line} --endpoints ${address}:7101 --cacert certs/ca.crt --timeout ${timeout}`);
    for (const other of [second, third]) hosts.cut(first, other);
    const [alone, together] = await Promise.all([at(first, 'put a/alone x', '1s'), at(second, 'put a/cut meanwhile')]);
    expect(alone).toMatch(/^error: /);
    expect(together).toContain('version 1');
    hosts.heal();
    expect(await at(first, 'get a/cut')).toContain('meanwhile');
  });
});
