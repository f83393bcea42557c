import { describe, expect, it } from 'vitest';
import { checkYaml, readYaml } from '../../src/base/formats/yaml-reader.js';
import { findFalseSpace } from '../../src/base/formats/yaml-spaces.js';
import { yamlWarnings } from '../../src/base/formats/yaml-warnings.js';

describe('the syntax check', () => {
  it.each([
    'a: !Ref b',
    'a: !Join [",", [!Ref b, !Sub {c: d}]]',
    '<<: !include base.yaml\na: 1',
    'a: &a !include a.yaml\nb:\n  <<: [*a, !include b.yaml, {c: 1}]',
    '<<: !merge_all [a.yaml, b.yaml]',
    '!a key: 1\n!b key: 2\nkey: 3',
    '? !!python/tuple [1, 2]\n: a',
    'a: !!set {b, c}\nd: !!omap [e: 1]',
    '--- !ruby/object:Config\na: !vault |\n  text',
  ])('accepts the custom tags in %j, which a merge rejects', (text) => {
    expect(() => checkYaml(text)).not.toThrow();
    expect(() => readYaml(text)).toThrow(expect.objectContaining({ detail: expect.stringContaining('not supported') }));
  });

  it.each([
    ['a: !env HOME\nb: 1\nb: 2', 3],
    ['a: !Sub\n  b: 1\n  b: 2', 3],
    ['a: !If\n  - *missing', 2],
    ['!a key: 1\n!a key: 2', 2],
    ['a: !env HOME\rb: !!int x', 2],
    ['a: !env HOME\n---\nb: [', 3],
  ])('continues after the tag in %j', (text, line) => {
    expect(() => checkYaml(text)).toThrow(`is not valid YAML at line ${line}`);
  });
});

describe('warnings', () => {
  it.each([
    ['a: 1\npassword: !a8Kq2\nb: 2', 2, 'a tag'],
    ['password: !a8Kq2 # new\n\n\nb: 2', 1, 'a tag'],
    ['password: !!a8Kq2', 1, 'a tag'],
    ['a:\r\n  - b\r\n  - !a8Kq2\r\n', 3, 'a tag'],
    ['a: 1\n---\nb: {password: !a8Kq2 }', 3, 'a tag'],
    ['a: 1\npassword: &a8Kq2\n', 2, 'an anchor'],
  ])('%j lacks a value in line %i', (text, line, kind) => {
    expect(yamlWarnings(text)).toEqual([{ line, message: expect.stringContaining(`${kind} without a value`) }]);
    expect(JSON.stringify(yamlWarnings(text))).not.toContain('a8Kq2');
  });

  it.each([
    "a: !GetAZs ''",
    'a: !Ref\n  b',
    'a: !!null',
    'a: "!b"',
    'a: b !c',
    'a: &b\nc: *b',
    'a: !b |\n',
    'a: !b []',
  ])('%j has none', (text) => expect(yamlWarnings(text)).toEqual([]));
});

describe.each(['\xa0', '\u202f', '\u3000', '\u200b'])('the false space %j', (space) => {
  const offsetIn = (text: string) => findFalseSpace(text.replaceAll('_', space))?.offset;

  it.each([
    'a:\n__b: 1',
    'a:\r  b: 1\r _c: 2',
    'a:_1',
    'a: _1',
    'a: 1_\r\nb: 2',
    'a: 1_# comment',
    'a: "b"_',
    'a_: 1',
    'a:\n  -_b',
    'a:\n  - b\n  -_c',
    'a: 1\n_\nb: 2',
    'a: 1\n_# comment',
    'a: [b,_c]',
    'a: &b_c',
    'a: |\n__text',
    '---\na: >\n  text\nb: {c: [d]}\ne:_1',
  ])('is found in %j', (text) => expect(offsetIn(text)).toBe(text.indexOf('_')));

  it.each(['a: 10_km', 'a: "_b_"', "a: '_'", '#_a_\nb: 1 #_', 'a: | #_\n  _b:_\n', 'a: b_c\n  d_e'])(
    'is text in %j',
    (text) => expect(offsetIn(text)).toBeUndefined(),
  );
});
