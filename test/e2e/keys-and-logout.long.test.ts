/** `quorate kv watch` and logouts while members fail. */

import { afterAll, beforeAll, expect, it } from 'vitest';
import { FakeTerminal } from '../cli/fake-terminal.js';
import { runCli } from '../cli/run-cli.js';
import { TestCluster } from '../support/cluster.js';
import { HttpApi } from '../support/http-api.js';
import { until } from '../support/until.js';

let cluster: TestCluster;
beforeAll(async () => {
  cluster = await TestCluster.start();
  await cluster.client().auth.enable('root', 'a password');
});
afterAll(() => cluster?.stop());

const at = (name: string, cookie = '') => new HttpApi(cluster.member(name).client, { cookie });
const userAt = async (name: string, cookie: string) => (await at(name, cookie).call('GET /session', {})).user;

async function logIn(name: string): Promise<string> {
  const response = await at(name).send('POST /session', { user: 'root', password: 'a password' });
  return response.headers.getSetCookie()[0]?.split(';')[0] ?? '';
}

function quorate(line: string, endpoints = cluster.endpoints) {
  const terminal = new FakeTerminal();
  const environment = { QUORATE_USER: 'root', QUORATE_PASSWORD: 'a password' };
  return { terminal, ended: runCli(line, { endpoints, environment, terminal }).then(({ code }) => code) };
}

it('resumes a watch and completes a logout after the leader and then the quorum are lost', async () => {
  const cookie = await logIn('n1');
  const { leader = '' } = await at('n1', cookie).call('GET /cluster', {});
  const [second = '', survivor = ''] = cluster.others(leader);
  const [first, pending, kept] = await Promise.all([logIn(leader), logIn(survivor), cookie]);
  const events = await at(second, first).events();
  expect(await at(leader, first).call('DELETE /session', {})).toEqual({});
  expect(await events.next('end')).toMatchObject({ reason: 'INVALID_TOKEN' });

  const put = async (value: number) => expect(await quorate(`kv put a ${value}`).ended).toBe(0);
  const auditLog = () => at(survivor, kept).call('GET /audit', { logins: true });
  const watch = quorate('kv watch a', [cluster.member(leader).client]);
  await put(1);
  await until('the watch has started', () => watch.terminal.output.includes('v1'));
  // A kill may lose a member's newest audit entries. Reading the log makes every member write them to its file.
  await until('every member has written its audit log', async () => (await auditLog()).silent.length === 0);
  await put(2);
  await cluster.kill(leader);
  await put(3);
  await until('the watch has resumed', () => watch.terminal.output.includes('v3'));
  watch.terminal.press();
  expect(await watch.ended).toBe(0);
  expect(watch.terminal.output).toMatch(/^\d+ {2}a {2}v1 {2}1\n\d+ {2}a {2}v2 {2}2\n\d+ {2}a {2}v3 {2}3\n$/);

  await cluster.kill(second);
  const response = await at(survivor, pending).send('DELETE /session', {});
  expect(await response.json()).toEqual({ pending: true });
  expect(response.headers.getSetCookie()).toEqual([expect.stringContaining('Max-Age=0')]);
  expect(await userAt(survivor, pending)).toBeUndefined();

  for (const name of [leader, second]) cluster.boot(name);
  for (const { name } of cluster.members) {
    await until(`${name} has the logout`, async () => (await userAt(name, pending).catch(String)) === undefined);
    expect([await userAt(name, first), await userAt(name, kept)]).toEqual([undefined, 'root']);
  }
  const { entries } = await until('every member serves its audit log', async () => {
    const page = await auditLog();
    return page.silent.length === 0 && page;
  });
  expect(entries).toEqual(
    expect.arrayContaining([
      expect.objectContaining({ user: 'root', action: 'logout', outcome: 'unknown' }),
      expect.objectContaining({ user: 'root', action: 'key put', name: 'a', outcome: 'ok' }),
    ]),
  );
});
