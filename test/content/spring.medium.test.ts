import { describe, expect, it } from 'vitest';
import { runJob } from '../../src/content/work.js';
import { document, merged, mergeResult, outcome, partsOf } from './jobs.js';
import { springCases } from './spring-cases.js';

describe.each(springCases)('in $ending, $title', ({ ending, layers, result, warns }) => {
  const parts = partsOf(ending, layers);
  it("under Spring's rules", () => expect(merged(parts, 'spring')).toBe(result));
  it('and the patch rules name the keys that differ', () => expect(mergeResult(parts)?.springDiffers).toEqual(warns));
});

it('reads YAML as 1.1 for a JSON result, and the patch rules warn about that', () => {
  const parts = { 'l.yaml': 'a: off\nb: 0755\nc: 08', 'd.json': '{"d": null}' };
  expect(JSON.parse(merged(parts, 'spring'))).toEqual({ a: false, b: 493, c: '08', d: null });
  expect(mergeResult(parts)?.springDiffers).toEqual(['a', 'b', 'c', 'd']);
});

it('reads numbers as SnakeYAML does', () => {
  const result = merged({ 'l.yaml': 'n: [1_0, 0_7, 1:30, 1e3, 0_, 0_x1, 1e_3, 1:3_0]', 'd.json': '' }, 'spring');
  expect(JSON.parse(result).n).toEqual([10, 7, 90, 1_000, '0_', '0_x1', '1e_3', '1:3_0']);
});

it('shows a schema the keys of a map as the application gets them', () => {
  const schemas = [{ name: 's', text: '{"properties": {"m": {"required": ["true", "1.5", "8", "no"]}}}' }];
  const text = 'm: {on: a, 1.50: b, 010: c, "no": d}';
  expect(outcome([document('d.yaml', text, { merge: 'spring', schemas })])).toBe('ok');
});

it('rejects sections in a format that has none', () => {
  expect(merged({ 'l.yaml': 'a: 1\n---\na: 2', 'd.json': '' }, 'spring')).toContain('which JSON does not support');
});

it('bounds the length of property names, without failing the patch rules', () => {
  const parts = {
    'l.json': JSON.stringify({ ['k'.repeat(100_000)]: Array(1_000).fill(1) }),
    'd.json': JSON.stringify({ ['k'.repeat(100_000)]: [] }),
  };
  expect(merged(parts, 'spring')).toContain('characters of property names');
  expect(mergeResult(parts)?.springDiffers).toEqual([]);
});

it.each([
  ['yaml', 'a: x\nb: x\n---\nspring.config.activate.on-profile: prod\nb: VALUE\n---\na: x'],
  [
    'properties',
    'a=x\nb=x\n#---\nspring.config.activate.on-profile=prod\nb=VALUE\n#---\nspring.config.activate.on-profile=dev\nb=x',
  ],
])("checks each profile's effective configuration in %s", (ending, text) => {
  const schemas = [{ name: 's', text: '{"required": ["a", "b"], "properties": {"b": {"maxLength": 1}}}' }];
  const check = (value: string) =>
    outcome([document(`d.${ending}`, text.replace('VALUE', value), { merge: 'spring', schemas })]);
  expect(check('z')).toBe('ok');
  expect(check('zz')).toContain('at /b: "zz" has more than 1 characters');
});

it('lists the origins of every section and of keys that became dotted', () => {
  const [lower, own] = ['a: {b: 1}\ndb: x\n---\nspring.config.activate.on-profile: prod\ndb: y', 'db: z'];
  const lineage = (key: string, text: string) => ({ ...document(key, text), version: 1 });
  const layers = [lineage('a.yaml', 'a: 0'), lineage('b.yaml', lower)];
  const value = merged(partsOf('yaml', ['a: 0', lower, own]), 'spring');
  const input = { ...lineage('d.yaml', value), merge: 'spring', source: { own, layers } } as const;
  const rows = [
    ['/a', 'a.yaml'],
    ['/a.b', 'b.yaml'],
    ['/db', 'b.yaml'],
    ['#2/spring.config.activate.on-profile', 'b.yaml'],
    ['#2/db', 'b.yaml'],
    ['#3/db', 'd.yaml'],
  ];
  expect(runJob({ kind: 'origins', input }, 30_000)).toMatchObject({
    output: rows.map(([path, name]) => ({ path, name })),
  });
});
