import { mkdtemp, readFile, rm, stat, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { z } from 'zod';
import type { StandardSchema } from '../../../src/client/binding/standard-schema.js';
import type { BindingChange, BindingProblem, QuorateClient } from '../../../src/client/index.js';
import { configService, type WatchConfigResponseIn } from '../../../src/wire/proto/gen/quorate.js';
import { until } from '../../support/until.js';
import { FakeCluster, type FakeStream } from '../fake-server.js';

const limits = z.object({
  db: z.object({ url: z.url(), pool: z.coerce.number().int().positive().default(10) }),
  feature: z.object({ dark: z.boolean() }).optional(),
});

interface Doc {
  readonly json?: unknown;
  readonly text?: string;
  readonly deleted?: boolean;
}

/** Builds a document under prod/app/. */
function document(key: string, revision: number, { json, text = '', deleted = false }: Doc) {
  const value = Buffer.from(json === undefined ? text : JSON.stringify(json));
  return {
    namespace: 'prod',
    key: `app/${key}`,
    value,
    revision,
    version: revision,
    sha256: value.toString('hex'),
    deleted,
    contentType: json === undefined ? '' : 'application/json; charset=utf-8',
  };
}

let cluster: FakeCluster;
let client: QuorateClient;
let directory: string;
let streams: FakeStream<WatchConfigResponseIn>[];
let requests: { readonly namespace: string; readonly prefix?: string; readonly key?: string }[];

beforeEach(async () => {
  directory = await mkdtemp(path.join(tmpdir(), 'quorate-binding-'));
  cluster = await FakeCluster.start(1);
  streams = [];
  requests = [];
  cluster.member(0).onStream(configService.watch, ({ namespace, prefix, key }, stream) => {
    requests.push({ namespace, ...(prefix === undefined ? {} : { prefix }), ...(key === undefined ? {} : { key }) });
    streams.push(stream);
  });
  client = cluster.client();
});
afterEach(async () => {
  await cluster.stop();
  // A binding may still be writing its file.
  await rm(directory, { recursive: true, force: true, maxRetries: 10, retryDelay: 20 });
});

type Documents = readonly ReturnType<typeof document>[];

async function snapshot(revision: number, ...documents: Documents): Promise<void> {
  const stream = await until('the binding watches', () => streams.at(-1));
  stream.send({ header: { revision }, snapshot: { documents: [...documents] } });
}

function publish(revision: number, ...documents: Documents): void {
  streams.at(-1)?.send({ header: { revision }, changes: { documents: [...documents] } });
}

/** Records a binding's changes and problems, and provides helpers that wait for them. */
function observe<Value>(binding: {
  onChange(listener: (change: BindingChange<Value>) => void): unknown;
  onProblem(listener: (problem: BindingProblem | undefined) => void): unknown;
}) {
  const changes: BindingChange<Value>[] = [];
  const problems: (BindingProblem | undefined)[] = [];
  binding.onChange((change) => changes.push(change));
  binding.onProblem((problem) => problems.push(problem));
  return {
    changes,
    problems,
    change: (count: number) => until(`change ${count} came`, () => changes[count - 1]),
    problem: (count: number) =>
      until(`problem ${count} came`, () => problems.length >= count && { is: problems[count - 1] }),
  };
}

const url1 = document('db/url', 3, { text: 'postgres://db-1' });

describe('a bound prefix', () => {
  test("has the schema's output type and follows published changes", async () => {
    const binding = client.config.bind('prod', 'app', limits);
    const { changes, change } = observe(binding);
    expect(() => binding.current).toThrow('await ready() first');
    await snapshot(4, url1, document('db/pool', 4, { text: '5' }), document('ignored', 4, { text: 'x' }));
    const first = await binding.ready();
    const url: string = first.db.url;
    const pool: number = binding.current.db.pool;
    expect({ url, pool }).toEqual({ url: 'postgres://db-1', pool: 5 });
    expect(requests).toEqual([{ namespace: 'prod', prefix: 'app/' }]);
    expect(changes).toEqual([]);
    publish(5, document('feature', 5, { json: { dark: true } }), document('db/pool', 5, { text: '7' }));
    const { current, previous, differences, revision } = await change(1);
    expect(previous).toBe(first);
    expect(current).toBe(binding.current);
    expect(current).toEqual({ db: { url: 'postgres://db-1', pool: 7 }, feature: { dark: true } });
    expect(revision).toBe(5);
    expect(differences).toEqual([
      { kind: 'changed', path: ['db', 'pool'], before: 5, after: 7 },
      { kind: 'added', path: ['feature'], before: undefined, after: { dark: true } },
    ]);
    publish(6, document('db/pool', 6, { deleted: true }));
    expect((await change(2)).differences).toEqual([{ kind: 'changed', path: ['db', 'pool'], before: 7, after: 10 }]);
    expect(binding.origin).toBe('store');
  });

  test('emits no change if the validated value is unchanged', async () => {
    const binding = client.config.bind('prod', 'app', limits);
    const { changes, change } = observe(binding);
    await snapshot(3, url1);
    const first = await binding.ready();
    publish(4, document('db/pool', 4, { text: '10' }));
    publish(5, document('ignored', 5, { text: 'x' }));
    await until('the revision is seen', () => binding.revision === 5);
    expect(binding.current).toBe(first);
    publish(6, document('db/pool', 6, { text: '11' }));
    await change(1);
    expect(changes).toHaveLength(1);
  });

  test('returns deeply frozen values', async () => {
    const binding = client.config.bind('prod', 'app', z.object({ list: z.array(z.object({ a: z.number() })) }));
    await snapshot(3, document('list', 3, { json: [{ a: 1 }] }));
    const { list } = await binding.ready();
    expect(() => Object.assign(list, { 0: { a: 2 } })).toThrow(TypeError);
    expect(() => Object.assign(list[0] ?? {}, { a: 2 })).toThrow(TypeError);
  });

  test('replaces its entire state on a resync', async () => {
    const binding = client.config.bind('prod', 'app', limits);
    const { change } = observe(binding);
    await snapshot(4, url1, document('feature', 4, { json: { dark: true } }));
    await binding.ready();
    await snapshot(90, document('db/url', 80, { text: 'postgres://db-2' }));
    expect((await change(1)).current).toEqual({ db: { url: 'postgres://db-2', pool: 10 } });
  });

  test('accepts a custom parser and any Standard Schema, including callable and asynchronous ones', async () => {
    // Like an arktype schema: a function with a `~standard` property.
    const schema: StandardSchema<unknown, { readonly sum: number }> = Object.assign(() => {}, {
      '~standard': {
        version: 1 as const,
        vendor: 'test',
        validate: async (value: unknown) => {
          await new Promise((resolve) => setImmediate(resolve));
          return { value: { sum: Object.values(value as Record<string, number>).reduce((a, b) => a + b, 0) } };
        },
      },
    });
    const binding = client.config.bind('prod', 'app/', schema, { parse: (each) => Number(each.text()) });
    await snapshot(3, document('a', 1, { text: '1' }), document('b', 2, { text: '2' }));
    expect(await binding.ready()).toEqual({ sum: 3 });
    const { changes } = observe(binding);
    for (let revision = 10; revision < 20; revision++)
      publish(revision, document('a', revision, { text: String(revision) }));
    await until('the last one is in force', () => binding.current.sum === 21);
    // Changes must be delivered in order, with no stale value after the last one.
    const sums = changes.map(({ current }) => current.sum);
    expect(sums).toEqual([...sums].sort((a, b) => a - b));
  });
});

describe('a bound document', () => {
  test("has the document's value, or the schema's default if the document is missing", async () => {
    const binding = client.config.bind('prod', { key: 'app/one' }, z.object({ n: z.number() }).default({ n: 0 }));
    const { change } = observe(binding);
    await snapshot(3);
    expect(await binding.ready()).toEqual({ n: 0 });
    publish(4, document('one', 4, { json: { n: 1 } }));
    expect((await change(1)).differences).toEqual([{ kind: 'changed', path: ['n'], before: 0, after: 1 }]);
    publish(5, document('one', 5, { deleted: true }));
    expect((await change(2)).current).toEqual({ n: 0 });
    expect(requests).toEqual([{ namespace: 'prod', key: 'app/one' }]);
  });
});

describe('an invalid configuration', () => {
  test('is rejected with the document and path in the error, and the last valid value stays', async () => {
    const binding = client.config.bind('prod', 'app', limits);
    const { problem, change } = observe(binding);
    await snapshot(4, url1, document('feature', 4, { json: { dark: true } }));
    const good = await binding.ready();
    publish(5, document('feature', 5, { json: { dark: 'secret' } }));
    const { is } = await problem(1);
    expect(is?.error.reason).toBe('CONFIG_INVALID');
    expect(is?.error.message).toMatch(
      /^the configuration prod\/app\/ is not valid; keeping the last valid value: prod\/app\/feature at dark: .*boolean/,
    );
    expect(is?.error.message).not.toContain('secret');
    expect(is?.issues).toEqual([{ document: 'prod/app/feature', path: ['dark'], message: expect.any(String) }]);
    expect(is?.heldBack).toEqual(['prod/app/feature']);
    expect(binding.problem).toBe(is);
    expect(binding.current).toBe(good);
    publish(6, document('feature', 6, { json: { dark: false } }));
    expect((await change(1)).current.feature).toEqual({ dark: false });
    expect((await problem(2)).is).toBeUndefined();
    expect(binding.problem).toBeUndefined();
  });

  test('blocks the documents published with it, but not other changes', async () => {
    const binding = client.config.bind('prod', 'app', limits);
    const { problem, change, problems } = observe(binding);
    await snapshot(3, url1);
    await binding.ready();
    // These are published together, so the new database's pool size must not be used with the old database.
    publish(5, document('db/url', 5, { text: 'no url' }), document('db/pool', 5, { text: '99' }));
    expect((await problem(1)).is?.heldBack).toEqual(['prod/app/db/pool', 'prod/app/db/url']);
    publish(6, document('feature', 6, { json: { dark: true } }));
    expect((await change(1)).current).toEqual({ db: { url: 'postgres://db-1', pool: 10 }, feature: { dark: true } });
    // Updating only one of the two keeps both blocked.
    publish(7, document('db/pool', 7, { text: '98' }));
    await until('revision 7 is seen', () => binding.revision === 7);
    publish(8, document('db/url', 8, { text: 'postgres://db-2' }));
    expect((await change(2)).current.db).toEqual({ url: 'postgres://db-2', pool: 98 });
    expect(problems).toEqual([expect.anything(), undefined]);
  });

  test('at startup fails ready() until it is corrected', async () => {
    const binding = client.config.bind('prod', 'app', limits);
    const begun = binding.ready();
    await snapshot(3, document('db', 3, { json: '{' }), document('db/pool', 2, { text: '1' }));
    await expect(begun).rejects.toMatchObject({
      reason: 'CONFIG_INVALID',
      message:
        'the configuration prod/app/ is not valid: prod/app/db/pool: a parent path of this key is itself a document',
    });
    expect(() => binding.current).toThrow('a parent path of this key is itself a document');
    publish(4, document('db', 4, { json: { url: 'postgres://x' } }), document('db/pool', 4, { deleted: true }));
    await until('it is good', () => binding.problem === undefined);
    expect(await binding.ready()).toEqual({ db: { url: 'postgres://x', pool: 10 } });
  });

  test('includes malformed JSON, missing documents and a schema that throws', async () => {
    const broken = client.config.bind('prod', 'app', limits);
    await snapshot(3, { ...document('db', 3, { text: '{"url":' }), contentType: 'application/json' });
    await expect(broken.ready()).rejects.toThrow(/prod\/app\/db: .*JSON/);
    const missing = client.config.bind('prod', 'app', limits);
    await until('the second one watches', () => streams.length === 2);
    await snapshot(3);
    await expect(missing.ready()).rejects.toThrow(/prod\/app\/ at db: /);
    const choking = client.config.bind(
      'prod',
      'app',
      z.unknown().transform(() => JSON.parse('{')),
    );
    await until('the third one watches', () => streams.length === 3);
    await snapshot(3);
    await expect(choking.ready()).rejects.toThrow('the schema threw an error: ');
  });
});

describe('ready', () => {
  test('times out, and rejects when the binding is closed', async () => {
    const binding = client.config.bind('prod', 'app', limits);
    await expect(binding.ready({ timeoutMs: 20 })).rejects.toMatchObject({ reason: 'DEADLINE_EXCEEDED' });
    const waiting = binding.ready();
    binding.close();
    await expect(waiting).rejects.toMatchObject({ reason: 'CANCELLED' });
    await expect(binding.ready()).rejects.toMatchObject({ reason: 'CANCELLED' });
  });

  test('rejects with the error that ended the binding', async () => {
    const binding = client.config.bind('.bad', '', limits);
    const begun = binding.ready();
    (await until('it watches', () => streams[0])).reject('INVALID_NAME');
    await expect(begun).rejects.toMatchObject({ reason: 'INVALID_NAME' });
    expect(binding.error?.reason).toBe('INVALID_NAME');
  });

  test('rejects when the signal is aborted or the client is closed', async () => {
    const ending = new AbortController();
    const one = client.config.bind('prod', 'app', limits, { signal: ending.signal });
    const other = client.config.bind('prod', 'app', limits);
    const results = [one.ready(), other.ready()].map((begun) =>
      expect(begun).rejects.toMatchObject({ reason: 'CANCELLED' }),
    );
    ending.abort();
    await client.close();
    await Promise.all(results);
  });
});

describe('the local cache file', () => {
  const file = () => path.join(directory, 'deep', 'app.json');

  const cached = (what: string, matches: (text: string) => boolean) =>
    until(what, async () => {
      const text = await readFile(file(), 'utf8').catch(() => '');
      return matches(text) && JSON.parse(text);
    });
  const canary = { ...document('db/url', 7, { text: 'postgres://canary' }), release: 7 };

  test('holds the changes of a release only once it is promoted, also after a suspension', async () => {
    const pool = document('db/pool', 3, { text: '5' });
    const deletion = { ...document('db/pool', 7, { deleted: true }), release: 7 };
    const binding = client.config.bind('prod', 'app', limits, { file: file() });
    const { change } = observe(binding);
    await snapshot(3, url1, pool);
    await binding.ready();
    const send = (since: number, ...documents: Documents) =>
      publish(since, ...documents.map((each) => ({ ...each, since })));
    send(7, canary, deletion);
    expect((await change(1)).current.db).toEqual({ url: 'postgres://canary', pool: 10 });
    send(8, url1, pool);
    expect((await change(2)).current.db).toEqual({ url: 'postgres://db-1', pool: 5 });
    send(9, canary, deletion);
    send(10, document('feature', 10, { json: { dark: true } }));
    expect(await cached('an unrelated change is cached', (text) => text.includes('dark'))).toMatchObject({
      holds: [7],
      documents: [{ value: 'postgres://db-1' }, { key: 'app/feature' }, { value: '5' }],
    });
    // The promotion happens while the binding is disconnected.
    await snapshot(11, document('db/url', 7, { text: 'postgres://canary' }));
    expect((await cached('it is promoted', (text) => text.includes('canary'))).documents).toHaveLength(1);
  });

  test('provides no value if the process has only ever been a canary', async () => {
    const first = client.config.bind('prod', 'app', limits, { file: file() });
    await snapshot(7, canary);
    expect(await cached('the release is noted', (text) => text !== '')).toMatchObject({ holds: [7], documents: [] });
    first.close();
    const second = client.config.bind('prod', 'app', z.object({}), { file: file(), fileAfterMs: 1 });
    await expect(second.ready({ timeoutMs: 100 })).rejects.toMatchObject({ reason: 'DEADLINE_EXCEEDED' });
  });

  /** Runs a binding until it has written its cache file, and returns the file's contents. */
  async function writeCacheFile(...documents: Documents): Promise<string> {
    const binding = client.config.bind('prod', 'app', limits, { file: file() });
    await snapshot(5, ...documents);
    await binding.ready();
    const text = await until('the file is there', () => readFile(file(), 'utf8').catch(() => undefined));
    binding.close();
    return text;
  }

  test('stores the last valid documents, readable only by the owner', async () => {
    const text = await writeCacheFile(url1);
    expect(JSON.parse(text)).toMatchObject({
      of: 'prod/app/',
      documents: [{ key: 'app/db/url', value: 'postgres://db-1', revision: 3 }],
    });
    expect((await stat(file())).mode & 0o777).toBe(0o600);
  });

  test('lets a process start while no member is reachable, until the store responds', async () => {
    await writeCacheFile(url1);
    cluster.member(0).kill();
    const binding = client.config.bind('prod', 'app', limits, { file: file(), fileAfterMs: 30 });
    const { change } = observe(binding);
    expect(await binding.ready()).toEqual({ db: { url: 'postgres://db-1', pool: 10 } });
    expect(binding.origin).toBe('file');
    const seen = streams.length;
    await cluster.member(0).listen();
    await until('the binding watches again', () => streams.length > seen);
    await snapshot(9, document('db/url', 9, { text: 'postgres://db-2' }));
    expect((await change(1)).differences).toEqual([
      { kind: 'changed', path: ['db', 'url'], before: 'postgres://db-1', after: 'postgres://db-2' },
    ]);
    expect(binding.origin).toBe('store');
    await until('the file has the new state', async () => (await readFile(file(), 'utf8')).includes('db-2'));
  });

  test('stays in effect if the first state from the store is invalid', async () => {
    const before = await writeCacheFile(url1);
    const binding = client.config.bind('prod', 'app', limits, { file: file(), fileAfterMs: 60_000 });
    const { problem } = observe(binding);
    await until('the second binding watches', () => streams.length === 2);
    await snapshot(9, document('db/url', 9, { text: 'no url' }));
    expect((await binding.ready()).db.url).toBe('postgres://db-1');
    expect((await problem(1)).is?.error.message).toContain('keeping the last valid value');
    expect(await readFile(file(), 'utf8')).toBe(before);
  });

  test('may be written by hand', async () => {
    const name = path.join(directory, 'hand.json');
    await writeFile(
      name,
      JSON.stringify({
        format: 'quorate-binding-1',
        of: 'prod/app/',
        documents: [
          { key: 'app/db', value: '{"url":"postgres://x"}', contentType: 'application/json' },
          {
            key: 'app/feature',
            value: Buffer.from('{"dark":true}').toString('base64'),
            encoding: 'base64',
            contentType: 'application/json',
          },
        ],
      }),
    );
    cluster.member(0).kill();
    const binding = client.config.bind('prod', 'app', limits, { file: name, fileAfterMs: 1 });
    expect(await binding.ready()).toEqual({ db: { url: 'postgres://x', pool: 10 }, feature: { dark: true } });
  });

  test.each([
    ['{', /cannot be used: .*JSON/],
    ['{}', /cannot be used: it is not in the quorate-binding-1 format/],
    [
      '{"format":"quorate-binding-1","of":"prod/other/","documents":[]}',
      /it belongs to prod\/other\/, not to prod\/app\//,
    ],
    [
      '{"format":"quorate-binding-1","of":"prod/app/","documents":[{"key":"x","value":""}]}',
      /prod\/x does not belong to prod\/app\//,
    ],
    [
      '{"format":"quorate-binding-1","of":"prod/app/","documents":[]}',
      /ignoring the local cache file: .*prod\/app\/ at db/,
    ],
  ])('with the content %s is ignored with a warning', async (text, warning) => {
    const name = path.join(directory, 'bad.json');
    await writeFile(name, text);
    const warnings: string[] = [];
    const log = {
      debug() {},
      info() {},
      error() {},
      warn: (_: object, message: string) => void warnings.push(message),
    };
    const binding = cluster.client({ log }).config.bind('prod', 'app', limits, { file: name, fileAfterMs: 1 });
    await until('a warning is logged', () => warnings.length > 0);
    expect(warnings[0]).toMatch(warning);
    await snapshot(5, url1);
    expect((await binding.ready()).db.url).toBe('postgres://db-1');
    expect(binding.origin).toBe('store');
  });

  test('that cannot be written does not fail the binding', async () => {
    const warnings: string[] = [];
    const log = {
      debug() {},
      info() {},
      error() {},
      warn: (_: object, message: string) => void warnings.push(message),
    };
    // The path is a directory.
    const binding = cluster.client({ log }).config.bind('prod', 'app', limits, { file: directory });
    await snapshot(5, url1);
    expect((await binding.ready()).db.url).toBe('postgres://db-1');
    await until('a warning is logged', () => warnings.some((each) => /cannot be written/.test(each)));
    binding.close();
  });
});

test.each([
  [{ key: 'app/db' }, 'prod/app/db: the document does not exist'],
  ['app', '(the document prod/app/db does not exist)'],
])('a binding of %j says which document is missing', async (selection, message) => {
  const binding = client.config.bind('prod', selection, limits);
  await snapshot(1);
  await expect(binding.ready()).rejects.toThrow(message);
});
