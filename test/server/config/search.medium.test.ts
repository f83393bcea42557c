/** Searching the values of documents. */
import { afterEach, expect, it, vi } from 'vitest';
import { limits } from '../../../src/base/limits.js';
import type { SearchPage } from '../../../src/client/index.js';
import { LongWork } from '../../../src/server/call/long-work.js';
import { matchingLines, searchableText } from '../../../src/server/config/matching-lines.js';
import { fillPage } from '../../../src/server/paging/timed-page.js';
import { document, publish } from '../../core/machine/builders.js';
import { FakeReplica } from '../../support/fake-replica.js';
import { secret, startMember } from '../secrets/fixture.js';
import { outcomeText } from './config-member.js';

afterEach(() => vi.restoreAllMocks());

const names = ({ documents }: SearchPage) => documents.map(({ namespace, key }) => `${namespace}/${key}`);
const found = (text: string, query: string, caseSensitive = false) =>
  matchingLines(text, { text: query, caseSensitive }).lines.map(
    ({ line, before, match, after }) => `${line}:${before}[${match}]${after}`,
  );

it('finds literal text by line', () => {
  expect(found('a\r\nHost: x host\r\n\r\nhost', 'host')).toEqual(['2:[Host]: x host', '4:[host]']);
  expect(found('a\rhost 1\r\rhost 2\rb', 'host')).toEqual(['2:[host] 1', '4:[host] 2']);
  expect(found('Host\nhost', 'host', true)).toEqual(['2:[host]']);
  expect(found('aab\na.*b', 'a.*b')).toEqual(['2:[a.*b]']);
  expect(found('İİİ ÜBER ΟΔΟΣΑ', 'über οδος')).toEqual(['1:İİİ [ÜBER ΟΔΟΣ]Α']);
  expect(found(`${'😀'.repeat(99)}-x-${'😀'.repeat(99)}`, 'x')).toEqual([
    `1:…${'😀'.repeat(39)}-[x]-${'😀'.repeat(39)}…`,
  ]);
  expect(matchingLines('x\n'.repeat(11), { text: 'x', caseSensitive: false })).toMatchObject({
    lines: { length: limits.searchLines },
    moreLines: true,
  });
});

it('reads text in the encodings that editors save, and skips binary data', () => {
  const marked = Buffer.from('\ufeffport=é', 'utf16le');
  for (const bytes of [Buffer.from('\ufeffport=é'), marked, Buffer.from(marked).swap16()])
    expect(searchableText(bytes)).toBe('port=é');
  expect(searchableText(Buffer.from('port=é', 'latin1'))).toContain('port=');
  expect(searchableText(Buffer.from('PNG\0\0port'))).toBeUndefined();
});

it('searches only stable versions that the caller may read, and never a secret', async () => {
  const { config, userWith, http } = await startMember();
  for (const name of ['prod/db', 'prod/web/a', 'test/a', 'prod/gone', 'prod/sealed']) await config.put(name, 'hunter2');
  await config.delete('prod/gone');
  await config.put('prod/sealed', 'hunter2', secret);
  await config.release('prod/canary', 'hunter2', { manual: true });
  const all = await config.search('HUNTER');
  expect(names(all)).toEqual(['prod/db', 'prod/web/a', 'test/a']);
  expect(all).toMatchObject({ searched: 3, skipped: 1, nextPageToken: undefined });
  expect(await http.call('GET /search/contents', { q: 'HUNTER' })).toEqual(all);
  expect(names(await config.search('quorate:sealed'))).toEqual([]);
  expect(names(await config.search('hunter', { namespace: 'prod', prefix: 'w' }))).toEqual(['prod/web/a']);

  const user = userWith('config read prod/web/*');
  expect(await user.config.search('hunter')).toMatchObject({ documents: [{ key: 'web/a' }], searched: 1, skipped: 0 });
  const { nextPageToken: pageToken } = await config.search('hunter', { pageSize: 1 });
  expect(names(await user.config.search('hunter', { pageToken }))).toEqual(['prod/web/a']);
});

it('finds inherited values, and no document can inherit from a secret', async () => {
  const { config } = await startMember();
  await config.put('prod/sealed.json', { password: 'hunter2' }, secret);
  await config.put('prod/base.json', { host: 'db1' });
  await config.put('prod/app.json', {}, { layers: ['prod/base.json'] });
  expect((await config.search('db1')).documents).toMatchObject([{ layered: true }, { layered: false }]);
  expect(await outcomeText(config.put('prod/app.json', {}, { layers: ['prod/sealed.json'] }))).toContain('is a secret');
  expect(await outcomeText(config.put('prod/base.json', { password: 'hunter2' }, secret))).toContain('is a secret');
  expect(names(await config.search('hunter2'))).toEqual([]);
});

it('ends a page at the time limit, and continues without gaps or duplicates', async () => {
  const { config, replica } = await startMember();
  const keys = Array.from({ length: 12 }, (_, at) => `a/k${at}`).sort();
  replica.apply(publish(keys.map((key, at) => document(key, at % 4 === 3 ? 'yes' : 'no'))));
  const [now, read] = [performance.now.bind(performance), replica.machine.config.bind(replica.machine)];
  let spentMs = 0;
  vi.spyOn(performance, 'now').mockImplementation(() => now() + spentMs);
  vi.spyOn(replica.machine, 'config').mockImplementation((...asked) => {
    spentMs += limits.scanPageMs / 2;
    return read(...asked);
  });
  const pages = [await config.search('yes')];
  for (let pageToken = pages[0]?.nextPageToken; pageToken; pageToken = pages.at(-1)?.nextPageToken)
    pages.push(await config.search('yes', { pageToken }));
  expect(pages[0]).toMatchObject({ documents: [], nextPageToken: expect.any(String) });
  expect(pages.flatMap(names)).toEqual(keys.filter((_, at) => at % 4 === 3));
  expect(pages.reduce((sum, { searched }) => sum + searched, 0)).toBe(12);
  expect(await outcomeText(config.search('no', { pageToken: pages[0]?.nextPageToken }))).toMatch(/^INVALID_PAGE_TOKEN/);
});

it('lets any number of searches that start together share one time slice per event loop turn', async () => {
  const { machine } = new FakeReplica();
  const longWork = new LongWork();
  let [nowMs, steps] = [0, 0];
  vi.spyOn(performance, 'now').mockImplementation(() => nowMs);
  const call = {
    inTurns: (step: (at: typeof machine) => boolean) => step(machine) || longWork.add(() => step(machine)),
  };
  const slowStep = () => {
    nowMs += 100;
    return ++steps > 0;
  };
  const pages = Array.from(
    { length: 50 },
    () => new Promise((done) => fillPage(call, { step: slowStep, isFull: false }, done)),
  );
  expect(steps).toBe(1);
  expect(await Promise.all(pages)).toEqual(pages.map(() => false));
});

it('rejects text that it cannot search for', async () => {
  const { config } = await startMember();
  for (const text of ['', 'a\nb', 'x'.repeat(201)])
    expect(await outcomeText(config.search(text))).toMatch(/^INVALID_FIELD/);
  expect(await outcomeText(config.search('x', { prefix: 'a' }))).toMatch(/^INVALID_NAME/);
});
