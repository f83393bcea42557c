import fc from 'fast-check';
import { expect, it, onTestFinished, vi } from 'vitest';
import { readNodes } from '../../src/base/formats/read-nodes.js';
import { mergePatches, withStringKeys } from '../../src/content/merge-patch.js';
import { springDifferences } from '../../src/content/spring-differences.js';
import { mergeForSpring } from '../../src/content/spring-merge.js';
import { asSpringReads } from '../../src/content/spring-names.js';
import { yamlSection } from './generated-layers.js';
import { document, mergeResult, outcome, partsOf } from './jobs.js';

it('does not read the values of a layer again for each document that only inherits them', () => {
  const spy = vi.spyOn(RegExp.prototype, 'test');
  onTestFinished(() => spy.mockRestore());
  const readsFor = (count: number) => {
    spy.mockClear();
    const own = Array.from({ length: count }, (_, n) => document(`${n}.yaml`, 'db: 2', { layers: ['base.yaml'] }));
    expect(outcome([document('base.yaml', 'db: 1\nhost: inherited'), ...own])).toBe('db: 2\nhost: inherited\n');
    return spy.mock.calls.filter(([text]) => text === 'inherited').length;
  };
  expect(readsFor(5)).toBe(readsFor(1));
});

it.each([
  ['a key that is not a string', 'a: {on: 1}', ['a.true', 'a.on']],
  ['a profile', 'spring.config.activate.on-profile: prod\na: 1', ['spring.config.activate.on-profile', 'a']],
])('compares inherited values if the layer has %s', (_what, layer, names) => {
  expect(mergeResult(partsOf('yaml', [layer, 'maxSize: 2']))?.springDiffers).toEqual(names);
});

it('finds the same differences as a comparison of all properties', () => {
  const extra = fc.constantFrom(
    '',
    'spring.config.activate.on-profile: prod',
    'spring: {config: {import: a}}',
    'Spring.profiles.include: [a]',
    '"true": 1',
    'yes: null',
    '"": {db: 1}',
    '"[db]": 1',
  );
  const layer = fc.tuple(yamlSection, extra).map((lines) => lines.join('\n'));
  const hasStringKeys = (text: string) => !/\b(?:on|404):/.test(text);
  fc.assert(
    fc.property(fc.array(layer.filter(hasStringKeys), { minLength: 2, maxLength: 3 }), (texts) => {
      const layers = texts.map((text) => readNodes(text, 'YAML'));
      const patched = asSpringReads(withStringKeys(mergePatches(layers.flat(), []), []), true);
      const sections = mergeForSpring(layers.map((nodes) => nodes.map((node) => asSpringReads(node, true))));
      expect(mergeResult(partsOf('yaml', texts))?.springDiffers).toEqual(springDifferences(patched, sections));
    }),
    { numRuns: 100, seed: 1 },
  );
});
