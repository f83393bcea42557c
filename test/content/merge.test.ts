import { expect, it } from 'vitest';
import { merged, yamlBomb } from './jobs.js';

it.each([
  ['{"a":{"b":1,"c":2}}', '{"a":{"b":null,"d":3}}', '{"a":{"c":2,"d":3}}'],
  ['{"a":[1,2]}', '{"a":[null]}', '{"a":[null]}'],
  ['{"a":1,"e":null}', '{"a":{"b":{"c":null}}}', '{"a":{"b":{}},"e":null}'],
  ['[2,3]', '[1]', '[1]'],
  ['{"a":1}', ' \n', '{"a":1}'],
  ['{"__proto__":{"a":1}}', '{"__proto__":{"b":2}}', '{"__proto__":{"a":1,"b":2}}'],
])('%s under %s is %s', (layer, own, result) => {
  expect(merged({ 'l.json': layer, 'd.json': own }).replace(/\s/g, '')).toBe(result);
});

it.each([
  [{ 'a.toml': 'a = 1', 'b.json': '{"b": "no"}', 'd.yaml': '# nothing' }, "a: 1\nb: 'no'\n"],
  [{ 'l.yaml': 'a: &x {n: 1}\nb: *x', 'd.yaml': 'a: {n: 2}' }, "a:\n  'n': 2\nb:\n  'n': 1\n"],
  [{ 'l.json': '{"a": 1.5, "b": true, "c": 2}', 'd.yaml': 'c: ~\nd: !!str 1' }, "a: 1.5\nb: true\nd: '1'\n"],
  [{ 'l.yaml': 'i: 1', 'd.toml': 'f = 1.0\nd = 2027-03-01' }, 'i = 1\nf = 1.0\nd = 2027-03-01\n'],
  [{ 'l.properties': 'a=1\n# c\nb=x,\\\n  y', 'd.properties': 'a : 2' }, 'a : 2\nb=x,\\\n  y\n'],
  [{ 'l.env': "A='$x'\nB=1", 'd.env': 'export B="$A"' }, `A='$x'\nexport B="$A"\n`],
  [{ 'a.txt': 'low', 'b.txt': 'high', 'd.txt': '' }, 'high'],
])('merges %j', (parts, result) => expect(merged(parts)).toBe(result));

it.each(['0755', '0o17', '0xff', 'off', 'True', '1.10', '1e30', '1_000', '1:30', '2027-03-01', '9007199254740993'])(
  'preserves the YAML scalar %s as written, quoted or unquoted',
  (scalar) => {
    expect(merged({ 'l.yaml': `a: ${scalar}\nb: "${scalar}"`, 'd.yaml': `<<: {${scalar}: [${scalar}]}` })).toBe(
      `a: ${scalar}\nb: '${scalar}'\n'${scalar}':\n  - ${scalar}\n`,
    );
  },
);

it.each([
  [{ 'l.yaml': 'id: 9223372036854775808', 'd.toml': '' }, "outside TOML's 64-bit range: at /id"],
  [{ 'l.yaml': 'a: 1\n---\na: 2', 'd.yaml': '' }, 'l.yaml contains multiple YAML documents'],
  [{ 'l.yaml': '1: a\n1: b', 'd.yaml': '' }, 'duplicated mapping key'],
  [{ 'l.yaml': yamlBomb.replaceAll('lol', '1'), 'd.yaml': '' }, 'when its aliases are expanded'],
  [{ 'l.yaml': 'a: .inf', 'd.json': '' }, 'which JSON cannot represent: at /a'],
  [{ 'l.json': '{"a": null}', 'd.toml': '' }, 'which TOML cannot represent: at /a'],
  [{ 'l.json': '{"a":1}', 'd.json': '[1]' }, 'would replace all keys of its layer l.json; write an object'],
  [{ 'l.env': 'A=1', 'd.json': '{}' }, 'd.json is JSON but its layer l.env is env'],
])('rejects %j', (parts, sentence) => expect(merged(parts)).toContain(sentence));
