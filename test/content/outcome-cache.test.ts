import fc from 'fast-check';
import { expect, it, onTestFinished, vi } from 'vitest';
import { Parser } from 'yaml';
import type { Candidate } from '../../src/content/jobs.js';
import { OutcomeCache } from '../../src/content/outcome-cache.js';
import { runJob } from '../../src/content/work.js';
import { document } from './jobs.js';

const run = (input: readonly Candidate[], cache?: OutcomeCache) =>
  runJob({ kind: 'publication', input }, 30_000, cache);
const schemaOf = (maximum: number) => [{ name: 's', text: JSON.stringify({ properties: { size: { maximum } } }) }];
const job = (own: string) => [
  document('base.yaml', 'size: 1\n'),
  document('app.yaml', own, { layers: ['base.yaml'], schemas: schemaOf(5) }),
];

function countParses(): (work: () => unknown) => number {
  const spy = vi.spyOn(Parser.prototype, 'end');
  onTestFinished(() => spy.mockRestore());
  return (work) => {
    spy.mockClear();
    work();
    return spy.mock.calls.length;
  };
}

it('parses nothing for a repeated job, until newer results have replaced it', () => {
  const [cache, parsesOf] = [new OutcomeCache(1_000), countParses()];
  const first = () => run(job('name: 配置'), cache);
  expect(parsesOf(first)).toBeGreaterThan(0);
  expect(parsesOf(first)).toBe(0);
  for (let n = 0; n < 10; n++) run(job(`name: n${n}`), cache);
  expect(parsesOf(first)).toBeGreaterThan(0);
});

it('counts two bytes per character of a result that is not Latin-1', () => {
  const isKept = (own: string) => {
    const cache = new OutcomeCache(1_500);
    cache.add('key', { result: { value: new Uint8Array(), own, removed: [], springDiffers: [], quotedKeys: [] } });
    return cache.get('key') !== undefined;
  };
  expect(['é', '配'].map((char) => isKept(char.repeat(1_000)))).toEqual([true, false]);
});

it('does not remember a confidential document, whose time to validate would confirm a guess', () => {
  const [cache, parsesOf] = [new OutcomeCache(1_000), countParses()];
  const secret = () => run([document('a.yaml', 'size: 1', { schemas: schemaOf(5), confidential: true })], cache);
  expect([parsesOf(secret), parsesOf(secret)]).toEqual([1, 1]);
});

it('gives the results and errors of a job without a cache', () => {
  const text = fc.constantFrom('size: 1', 'size: 9', 'on: 配置', 'size: null', 'text', '');
  const previous = fc.constantFrom(undefined, { value: Buffer.from('a: 1'), contentType: '', layers: ['b.yaml'] });
  const schemas = fc.constantFrom(undefined, schemaOf(5), schemaOf(10));
  const fields = {
    previous,
    schemas,
    isStored: fc.boolean(),
    merge: fc.constantFrom(undefined, 'spring' as const),
    contentType: fc.constantFrom('', 'application/json'),
    layers: fc.constantFrom(['b.yaml'], ['a.yaml', 'b.yaml'], ['b.yaml', 'a.yaml']),
  };
  const parts = fc.record({ a: text, b: text, own: text, layerSchemas: schemas, layerPrevious: previous, ...fields });
  // Each job differs from the one before in a single input, which the key must therefore cover.
  const cache = new OutcomeCache(1_000_000);
  fc.assert(
    fc.property(parts, parts, (first, other) => {
      for (const changed of Object.entries(other).map(([name, value]) => ({ ...first, [name]: value }))) {
        const { a, b, own, layerSchemas, layerPrevious, ...more } = changed;
        const input = () => [
          document('a.yaml', a),
          document('b.yaml', b, { layers: ['a.yaml'], schemas: layerSchemas, previous: layerPrevious }),
          document('c.yaml', own, more),
        ];
        expect(run(input(), cache)).toEqual(run(input()));
      }
    }),
    { numRuns: 40, seed: 1 },
  );
});
