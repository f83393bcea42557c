/** Sends marked credentials through every path, in valid and invalid requests, then searches everywhere for leaks. */

import { execFileSync } from 'node:child_process';
import { readdirSync, readFileSync, statSync } from 'node:fs';
import path from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { runCli } from '../cli/run-cli.js';
import { TestCluster } from '../support/cluster.js';
import { start } from '../support/command.js';
import { until } from '../support/until.js';

const mark = `marked${process.pid}`;

it('no password or token leaks', async () => {
  const cluster = await TestCluster.start({ members: 1, settings: 'audit: { reads: true }', logLevel: 'debug' });
  onTestFinished(() => cluster.stop());
  const [address] = cluster.endpoints;
  const seen: [where: string, text: string][] = [];
  const root = { QUORATE_USER: 'root', QUORATE_PASSWORD: `${mark}-root` };
  const quorate = async (expected: number, environment: object, line: string, ...typed: string[]) => {
    const { code, output, errors } = await runCli(line, {
      endpoints: address,
      environment,
      typed: [...typed, ...typed],
    });
    expect(code, `${line}: ${errors}`).toBe(expected);
    seen.push([line, output + errors]);
    return output;
  };
  const http = async (method: string, url: string, headers = {}, body?: string) => {
    const response = await fetch(`http://${address}${url}`, { method, headers, body, redirect: 'manual' });
    const text = await response.text();
    seen.push([`${method} ${url} ${body}`, [...response.headers, text].join()]);
    return text;
  };

  await quorate(0, {}, 'auth enable --yes', root.QUORATE_PASSWORD);
  await quorate(0, root, 'user add ann', `${mark}-ann`);
  await quorate(0, {}, `auth reset ann --data ${cluster.dataDirectory('n1')}`, `${mark}-reset`);
  await quorate(1, root, 'user passwd ann', mark.repeat(200));
  await quorate(6, { ...root, QUORATE_PASSWORD: `${mark}-wrong` }, 'whoami');
  await quorate(6, { QUORATE_TOKEN: `qt_${mark}` }, 'config put prod/a 1');
  // Only these two responses may contain a credential.
  const { secret: token } = JSON.parse(await quorate(0, root, 'token create ci --json'));
  const login = JSON.stringify({ name: 'root', password: root.QUORATE_PASSWORD });
  const { token: session } = JSON.parse(await http('POST', '/v3/auth/authenticate', {}, login));
  seen.length -= 2;

  const asRoot = { authorization: session };
  for (const body of [
    `{"name":"bob","password":"${mark}"}`,
    `{"name":"bob","password":${mark}}`,
    `{"password":["${mark}"]}`,
  ])
    for (const call of ['user/add', 'user/add', 'user/changepw']) await http('POST', `/v3/auth/${call}`, asRoot, body);
  await http('POST', '/v3/auth/authenticate', {}, `{"name":"${mark}-in-the-wrong-field"}`);
  const basics = [`root:${root.QUORATE_PASSWORD}`, `${mark}:x`].map(btoa);
  for (const authorization of [...basics.map((basic) => `Basic ${basic}`), `Bearer ${token}`, `${session}x`, mark])
    for (const url of ['/metrics', '/api/v1/config/prod/a', '/v1/kv/a']) await http('GET', url, { authorization });
  for (const shown of [token, mark])
    for (const url of ['/v1/kv/a?', '/v1/kv/a?cas=1&acquire=1&', '/v1/kv//a?', '/v1/none?'])
      await http('PUT', `${url}token=${shown}`);

  // `quorate run` registers its program once something listens on its port.
  const { port } = new URL(`http://${address}`);
  vi.stubEnv('QUORATE_TOKEN', token);
  const runner = start(cluster, 'run', '--service', 'prod/web', '--port', port, '--', 'sleep', '600');
  vi.unstubAllEnvs();
  onTestFinished(() => runner.signal('SIGTERM'));
  await until('it is registered', async () =>
    (await http('GET', '/api/v1/services/prod/web', asRoot)).includes('"id"'),
  );
  seen.push(['process arguments', execFileSync('ps', ['-A', '-ww', '-o', 'args=']).toString()]);
  runner.signal('SIGTERM');
  seen.push(['run', Object.values(await runner.ended()).join()]);

  const snapshot = path.join(cluster.directory, 'a.snapshot');
  for (const line of [
    'user list',
    'token list',
    'whoami',
    'status',
    'audit verify',
    `snapshot save ${snapshot}`,
    `snapshot inspect ${snapshot}`,
  ])
    await quorate(0, root, `${line} --json`);
  expect(await quorate(0, root, 'audit --logins --limit 1000 --json')).toContain('LOGIN_FAILED');
  expect(await http('GET', '/metrics', asRoot)).toContain('quorate_connections');
  await cluster.signal('n1', 'SIGTERM');
  await quorate(0, {}, `data rescue ${cluster.dataDirectory('n1')} ${snapshot}.rescued`);
  seen.push(['the log', cluster.output('n1')]);
  for (const name of readdirSync(cluster.directory, { recursive: true, encoding: 'utf8' })) {
    const file = path.join(cluster.directory, name);
    if (statSync(file).isFile()) seen.push([name, name + readFileSync(file, 'latin1')]);
  }

  const placesOf = (secret: string) => seen.flatMap(([where, text]) => (text.includes(secret) ? [where] : []));
  for (const secret of [mark, token, session, ...basics]) expect(placesOf(secret), secret).toEqual([]);
  const beyondDatabase = (secret: string) =>
    placesOf(secret).filter((where) => !/^data.n1.(?:links.|\d+\.log$)/.test(where));
  const [, signingKey = ''] = /"signingKey":"([\w-]+)"/.exec(seen.join()) ?? [];
  expect(beyondDatabase(signingKey)).toEqual([]);
  expect(beyondDatabase('scrypt$')).toEqual(['a.snapshot', 'a.snapshot.rescued']);
});
