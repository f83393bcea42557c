/** Runs the examples in docs/operations verbatim. test/deploy runs those that install a cluster. */

import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { run } from '../../src/cli/program.js';
import { FakeTerminal } from '../cli/fake-terminal.js';
import { runCli } from '../cli/run-cli.js';
import { startApi } from '../server/api-client.js';
import { TestCluster } from '../support/cluster.js';
import { Users } from '../support/users.js';
import { Page } from './page.js';
import { callsIn } from './shell.js';

it('the console examples succeed against a running cluster', async () => {
  const cluster = await TestCluster.start();
  onTestFinished(() => cluster.stop());
  const directory = await mkdtemp(path.join(tmpdir(), 'quorate-recipes-'));
  onTestFinished(() => rm(directory, { recursive: true }));
  // The deploy page comes last, because it transfers leadership.
  for (const name of ['monitoring', 'backup-and-repair', 'upgrade', 'tuning', 'runbook', 'deploy']) {
    const calls = callsIn(new Page(`docs/operations/${name}.md`).blocks('console').join(''));
    expect(calls, name).not.toEqual([]);
    for (const [, ...words] of calls) {
      const terminal = new FakeTerminal();
      terminal.environment.QUORATE_ENDPOINTS = cluster.endpoints.join(',');
      const line = words.map((word) => (word.endsWith('.snapshot') ? path.join(directory, word) : word));
      expect([await run(line, terminal), ...terminal.errors], words.join(' ')).toEqual([0]);
    }
  }
});

it('each access control example grants its own permissions and no others', async () => {
  const api = await startApi();
  onTestFinished(() => api.stop());
  const directory = await mkdtemp(path.join(tmpdir(), 'quorate-recipes-'));
  onTestFinished(() => rm(directory, { recursive: true }));
  const address = `127.0.0.1:${api.server.port}`;
  const quorate = async (line: readonly string[], environment = {}) => {
    const words = line.map((word) => (word.endsWith('.token') ? path.join(directory, word) : word));
    return (await runCli(words, { endpoints: address, environment, typed: ['typed', 'typed'] })).code;
  };
  const root = { QUORATE_TOKEN: new Users(api.replica).enable().session('root') };
  const recipes = ['security', 'monitoring']
    .flatMap((name) => new Page(`docs/operations/${name}.md`).blocks('sh'))
    .filter((block) => /quorate (?:user add|service account)/.test(block));
  expect(recipes).toHaveLength(5);
  for (const [, ...words] of callsIn(recipes.join('\n'))) expect(await quorate(words, root), words.join(' ')).toBe(0);

  const denied = 6;
  for (const [line, code] of [
    ['config put prod/web/a 1 --user ann', 0],
    ['config put prod/api/a 1 --user ann', denied],
    ['config put prod/web/limits.json {} --token-file ci.token', 0],
    ['config put prod/web/a 1 --token-file ci.token', denied],
    ['service register prod/api 127.0.0.1:80 --detach --token-file api.token', 0],
    ['service register prod/web 127.0.0.1:80 --detach --token-file api.token', denied],
    ['config get prod/web/a --user patroni', denied],
  ] as const)
    expect(await quorate(line.split(' ')), line).toBe(code);

  const token = (await readFile(path.join(directory, 'prometheus.token'), 'utf8')).trim();
  const get = (page: string) => fetch(`http://${address}${page}`, { headers: { authorization: `Bearer ${token}` } });
  expect((await get('/metrics')).status).toBe(200);
  expect(await (await get('/sd/prometheus')).json()).toMatchObject([{ targets: ['127.0.0.1:80'] }]);
  expect((await get('/api/v1/config/prod/web/a')).status).toBe(403);

  const headers = { authorization: `Basic ${btoa('patroni:typed')}` };
  const put = async (key: string) =>
    (await fetch(`http://${address}/v3/kv/put`, { method: 'POST', headers, body: JSON.stringify({ key: btoa(key) }) }))
      .status;
  expect([await put('/service/leader'), await put('/other')]).toEqual([200, 403]);
});
