/** A merged document is validated without parsing its text, so the two must never differ. */
import fc from 'fast-check';
import { expect, it } from 'vitest';
import { isMapping, isScalar, type Node } from '../../src/base/formats/node.js';
import { readYaml } from '../../src/base/formats/yaml-reader.js';
import { readsBack } from '../../src/base/formats/yaml-writer.js';
import { merge } from '../../src/content/merge.js';
import { yamlSection } from './generated-layers.js';
import { document, outcome } from './jobs.js';

function valuesOf(node: Node): unknown {
  if (isScalar(node)) return `${node.type} ${node.text}`;
  return isMapping(node) ? Array.from(node, ([key, { value }]) => ({ [key]: valuesOf(value) })) : node.map(valuesOf);
}

const unusual = fc.constantFrom(
  '',
  'x: !!bool yes',
  'x: !!int 0755',
  'x: !!float 1',
  'x: !!binary aGk=',
  'x: !!str 1',
  'x: {"<<": <<, ? y, z: [a:b, -c]}',
  'x: &a {y: 1}\nz: {<<: *a}',
);

it('holds only for a tree with the values of its text', () => {
  const verdicts = new Set<boolean>();
  fc.assert(
    fc.property(yamlSection, yamlSection, unusual, (base, own, more) => {
      const { yaml = [], value } = merge(document('b.yaml', `${own}\n${more}`), [document('a.yaml', base)]);
      verdicts.add(readsBack(yaml));
      if (readsBack(yaml)) expect(readYaml(Buffer.from(value).toString()).map(valuesOf)).toEqual([valuesOf(yaml)]);
    }),
    { numRuns: 200, seed: 1 },
  );
  expect(verdicts.size).toBe(2);
});

it('validates what readers get, not what a layer has tagged', () => {
  const schemas = [{ name: 's', text: '{"properties": {"x": {"type": "boolean"}}}' }];
  const job = [document('a.yaml', 'x: !!bool yes'), document('b.yaml', 'y: 1', { layers: ['a.yaml'], schemas })];
  expect(outcome(job)).toContain('is not of type');
});
