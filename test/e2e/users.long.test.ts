/** Authentication with real members. The CLI runs in this process to save startup time. */

import path from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { readPem } from '../../src/client/connection/tls.js';
import { connect } from '../../src/client/index.js';
import { runCli } from '../cli/run-cli.js';
import { UpProcess } from '../cli/up/up-process.js';
import { TestCluster } from '../support/cluster.js';
import { until } from '../support/until.js';

const attempt = (environment: object, line: string, ...typed: string[]) =>
  runCli([...line.split(' '), '--json'], { environment, typed });

async function quorate(...given: Parameters<typeof attempt>) {
  const { code, output, errors } = await attempt(...given);
  expect(code, `${given[1]}: ${errors}`).toBe(0);
  return JSON.parse(output);
}

it('users survive a killed leader, a lost password and a restore', { timeout: 180_000 }, async () => {
  const cluster = await TestCluster.start({ tls: { clients: 'optional' } });
  onTestFinished(() => cluster.stop());
  const certs = path.join(cluster.directory, 'certs');
  const nobody = { QUORATE_ENDPOINTS: cluster.endpoints.join(), QUORATE_CACERT: `${certs}/ca.crt` };
  const root = { ...nobody, QUORATE_USER: 'root', QUORATE_PASSWORD: 'marked 1' };

  await quorate(nobody, 'auth enable', 'y', 'marked 1', 'marked 1');
  expect(await attempt(nobody, 'config put prod/a 0')).toMatchObject({ code: 6 });
  await quorate(root, 'role add web');
  await quorate(root, 'grant web config write prod');
  await quorate(root, 'user add ann --role web', 'marked 2', 'marked 2');
  const ann = connect({
    endpoints: cluster.endpoints,
    tls: { ca: readPem(nobody.QUORATE_CACERT, 'ca') },
    user: 'ann',
    password: 'marked 2',
    timeoutMs: 60_000,
  });
  onTestFinished(() => ann.close());
  const view = ann.config.view({ namespace: 'prod' });
  await view.ready();
  const { session } = await ann.auth.login('ann', 'marked 2');

  const { leader } = await quorate(root, 'status --hash');
  await cluster.kill(leader);
  await ann.config.put('prod/a', '1');
  await until('the view has it', () => view.current.has('a'));
  cluster.boot(leader);
  const atRestarted = { ...nobody, QUORATE_ENDPOINTS: cluster.member(leader).client, QUORATE_TOKEN: session };
  await until('the session is good there', async () => (await attempt(atRestarted, 'config get prod/a')).code === 0);

  await quorate({}, `certs client ann --dir ${certs}`);
  expect(await quorate(nobody, `whoami --cert ${certs}/client-ann.crt --key ${certs}/client-ann.key`)).toMatchObject({
    user: 'ann',
    by: 'certificate',
  });

  // The killed process has left a stale socket in this directory.
  await quorate({}, `auth reset --data ${cluster.dataDirectory(leader)}`, 'marked 3', 'marked 3');
  expect(await attempt(root, 'user list')).toMatchObject({ code: 6 });
  root.QUORATE_PASSWORD = 'marked 3';

  vi.stubEnv('QUORATE_TOKEN', (await quorate(root, 'token create join --grant members')).secret);
  await cluster.join('n4').finally(() => vi.unstubAllEnvs());
  await until('n4 has joined', () => cluster.output('n4').includes('member is up'));

  const file = path.join(cluster.directory, 'a.snapshot');
  await quorate(root, `snapshot save ${file} --endpoints ${cluster.member(leader).client}`);
  expect(cluster.started.map((name) => cluster.output(name)).join()).not.toMatch(/marked|\bq[st]_/);
  const fresh = await TestCluster.prepare({ cluster: 'fresh', members: 1 });
  onTestFinished(() => fresh.stop());
  await quorate({}, `snapshot restore ${file} --settings ${fresh.settingsPath}`);
  const up = new UpProcess(fresh.settingsPath);
  onTestFinished(() => up.stop());
  const restored = { QUORATE_ENDPOINTS: (await up.ready()).endpoints.join() };
  expect(await quorate(restored, 'config get prod/a --user ann', 'marked 2')).toMatchObject({ version: 1 });
  expect((await attempt({ ...restored, QUORATE_TOKEN: session }, 'whoami')).errors).toContain('INVALID_TOKEN');
});
