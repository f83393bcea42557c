import { beforeEach, expect, it, vi } from 'vitest';
import { silentLog } from '../../../src/base/log.js';
import type { ConfigClient } from '../../../src/client/index.js';
import { parseSettings } from '../../../src/member/settings/settings.js';
import { HistoryRetention } from '../../../src/server/config/history-retention.js';
import { configMember, outcomeText } from './config-member.js';

const { api, client, quorate } = configMember();
const deleted = ['prod/jobs/a', 'prod/jobs/b', 'prod/jobs2', 'dev/jobs/a'];
const hourMs = 3_600_000;
let config: ConfigClient;

beforeEach(async () => {
  config = client().config;
  await config.publish([...deleted, 'prod/jobs/live'].map((name) => ({ name, put: '1' })));
  await config.publish(deleted.map((name) => ({ name, delete: true })));
});

const withHistory = () =>
  [...api().replica.machine.documents.names()].map(({ namespace, key }) => `${namespace}/${key}`);

it('the CLI purges a document, a prefix or a namespace', async () => {
  const output = async (words: string) => (await quorate(`config purge ${words} --yes`)).output;
  expect(await quorate('config purge prod')).toMatchObject({ code: 2, errors: expect.stringContaining('--yes') });
  expect(await output('prod --dry-run')).toBe('would purge 6 versions of 3 deleted documents\n');
  expect(await output('prod --older-than 1h')).toContain('of 0 deleted documents');
  expect(await output('prod/jobs')).toContain('of 0 deleted documents');
  expect(await output('prod/jobs/a')).toBe('purged 2 versions of 1 deleted document\n');
  expect(await output('prod/jobs/')).toContain('of 1 deleted document');
  expect(await output('prod')).toContain('of 1 deleted document');
  expect(withHistory()).toEqual(['dev/jobs/a', 'prod/jobs/live']);
  expect(await outcomeText(config.history('prod/jobs/a'))).toMatch(/^CONFIG_NOT_FOUND/);
});

it('a document that is created again continues its numbering, also as a layer', async () => {
  await config.purge('prod');
  await config.publish([
    { name: 'prod/jobs/a', put: { a: 1 }, ifVersion: 0 },
    { name: 'prod/jobs/b', put: { b: 1 }, layers: ['prod/jobs/a'] },
  ]);
  expect(await config.get('prod/jobs/b')).toMatchObject({ version: 3, layers: [{ version: 3 }] });
});

it.each([{ key: '' }, { key: 'a', prefix: 'b' }, { olderThanMs: -1 }, { olderThanMs: Number.POSITIVE_INFINITY }])(
  'rejects %o and purges nothing',
  async (options) => {
    await expect(config.purge('prod', options)).rejects.toThrow();
    expect(withHistory()).toHaveLength(5);
  },
);

it('retention of deleted documents is off by default', () => {
  const minimal = 'cluster: c\nmembers:\n  - { name: n1, client: "127.0.0.1:1", peer: "127.0.0.1:2" }\n';
  const retentionOf = (text: string) => parseSettings(minimal + text, 'c.yml').retention.deletedDocumentsMs;
  expect([retentionOf(''), retentionOf('retention: { deletedDocuments: 1h }')]).toEqual([undefined, hourMs]);
});

it('retention purges once a majority of clocks pass the deadline, and is audited', async () => {
  const { replica } = api();
  const members = ['a', 'b', 'c'].map((name) => ({ ...replica.members[0], name }));
  Object.assign(replica, { leadsSinceMs: 0, members });
  const note = vi.fn();
  const clocksSay = (...hours: number[]) => {
    const clocks = new Map(members.map(({ name }, i) => [name, Date.now() + (hours[i] ?? 0) * hourMs]));
    const queryClocks = async () => clocks;
    return new HistoryRetention({ replica, audit: { note }, log: silentLog, queryClocks, retentionMs: hourMs }).round();
  };
  await clocksSay(2, 0, 0);
  expect(withHistory()).toHaveLength(5);
  await clocksSay(0, 2, 2);
  expect(withHistory()).toEqual(['prod/jobs/live']);
  expect(note.mock.calls.map(([, { action, name }]) => `${action} ${name}`)).toEqual(
    deleted.map((name) => `config purge ${name}`),
  );
});
