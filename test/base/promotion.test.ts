import { describe, expect, it } from 'vitest';
import type { Format } from '../../src/base/documents/content-type.js';
import { PathComparison, selectsPath } from '../../src/base/promotion/paths.js';
import { sourceSecretsIn } from '../../src/base/promotion/rules.js';

function copy(format: Format, source: string, target: string, selectors: string) {
  const comparison = new PathComparison(format, source, target);
  const isSelected = (each: (typeof comparison.paths)[number]) =>
    selectors.split(' ').some((one) => selectsPath(one, each));
  return comparison.copy(comparison.paths.filter((each) => each.differs && isSelected(each)));
}

describe('copying single values edits the target in place', () => {
  it.each<[Format, source: string, target: string, selectors: string, result: string]>([
    [
      'YAML',
      'db: {pool: 20, host: qa}',
      '# live\ndb:\n    host: live # ours\n    pool: 10 # tuned\nmode: 0755\n',
      'db.pool',
      '# live\ndb:\n    host: live # ours\n    pool: 20 # tuned\nmode: 0755\n',
    ],
    [
      'YAML',
      'a:\n  b:\n    c: [1.10, on]\nd: 1',
      'a:\n  x: 1 # x\n\n# last\nz: 1',
      'a.b d',
      'a:\n  x: 1 # x\n  b:\n    c:\n      - 1.10\n      - on\n\n# last\nz: 1\nd: 1',
    ],
    ['YAML', 'b: 2', 'a:\n  x: 1\n# b\nb: 1\nc:\n- 1\n', 'a c', '# b\nb: 1\n'],
    ['YAML', 'a: |\n  one\n  two\n', 'a: |\n  one\n\nb: 1\n', 'a', 'a: |\n  one\n  two\n\nb: 1\n'],
    ['YAML', 'a: {x: 2}', 'a: {x: 1, y: no} # flow\n', 'a.x', 'a: {x: 2, y: no} # flow\n'],
    ['YAML', 'a: 1', '# nothing yet\n', 'a', '# nothing yet\na: 1\n'],
    ['YAML', 'a: {x: 2}', 'base: &b\n  x: 1\na:\n  <<: *b\n', 'a', 'base: &b\n  x: 1\na:\n  <<: *b\n  x: 2\n'],
    [
      'JSON',
      '{"id": 12345678901234567891}',
      '{\n\t"f": 1.10,\n\t"id": 1\n}',
      'id',
      '{\n\t"f": 1.10,\n\t"id": 12345678901234567891\n}',
    ],
    [
      'JSON',
      '{"n": {"a": [1]}}',
      '{\n  "x": 1,\n  "y": 2\n}\n',
      'n x',
      '{\n  "y": 2,\n  "n": {\n    "a": [\n      1\n    ]\n  }\n}\n',
    ],
    ['JSON', '{"a.b": 2, "a": {"b": 2}}', '{"a.b":1,"a":{"b":1}}', '/a.b', '{"a.b":2,"a":{"b":1}}'],
    ['JSON', '{"__proto__": {"a": 1, "b": 2}}', '{}', '__proto__', '{"__proto__": {"a": 1, "b": 2}}'],
    [
      'TOML',
      'top = 1\n[db]\npool = 0x20\nidle = [1]\n[new]\na = "x"',
      '[db] # ours\npool = 1 # tuned\nold = [\n 1,\n]\n\n[z]\npool = 1\n',
      'top db new',
      'top = 1\n[db] # ours\npool = 0x20 # tuned\nidle = [ 1 ]\n\n[z]\npool = 1\n\n[new]\na = "x"\n',
    ],
    [
      'properties',
      'db.pool = 2\\\n  0\ndb.new=1\ndbx=2',
      '# c\ndb.pool=1\ndb.old=1\ndbx=1\n',
      'db',
      '# c\ndb.pool = 2\\\n  0\ndbx=1\ndb.new=1\n',
    ],
    ['env', "export A='$x'\nB=2", 'A="$x"\nB=1', 'A', "export A='$x'\nB=1"],
    ['env', 'A=2 # qa\nB="#2"', 'export A=1  # ours\nB= # none\n', 'A B', 'export A=2  # ours\nB="#2" # none\n'],
    ['env', 'A=1 # qa', 'export A=1 # ours\n', 'A', 'export A=1 # ours\n'],
    ['env', 'O=-x\nO="$O -a"', 'O=-y\nO="$O -b"\n', 'O', 'O=-y\nO="$O -a"\n'],
    ['env', 'P=1\nU=$P', '# live\nU=x\nV=$U\nZ=1\n', 'P U', '# live\nZ=1\nP=1\nU=$P\nV=$U\n'],
  ])('%s: %j into %j', (format, source, target, selectors, text) => {
    expect(copy(format, source, target, selectors)).toEqual({ text, reformatted: false });
  });
});

it('rewrites the target if an edit would also change another value', () => {
  expect(copy('YAML', 'a: {x: 2}', 'a: &a\n  x: 1\nb: *a\n', 'a')).toEqual({
    text: 'a:\n  x: 2\nb:\n  x: 1\n',
    reformatted: true,
  });
});

it.each([
  ['a: 1\n---\nb: 1', 'the target has several sections or YAML documents'],
  ['[1]', 'the target has no keys at its top level'],
  ['a: [', 'the target is not valid YAML'],
])('rejects the target %j', (target, message) => {
  expect(() => new PathComparison('YAML', 'a: 1', target)).toThrow(message);
});

it("finds references to the source's secrets in each format", () => {
  const text = `{"$secret": "qa\\/a\\/b"} {$secret: qa/c} '$secret':\n  'qa/d' "$secret" = "qa/e" $secret: qa2/f $secret: live/g`;
  expect(sourceSecretsIn(text, { source: 'qa', target: 'live' })).toEqual(['qa/a/b', 'qa/c', 'qa/d', 'qa/e']);
  expect(sourceSecretsIn(text, { source: 'qa', target: 'qa' })).toEqual([]);
  const replaced = '[{$secret: qa/c}, {$secret: qa/d}]';
  expect(sourceSecretsIn(text, { source: 'qa', target: 'live' }, replaced)).toEqual(['qa/a/b', 'qa/e']);
});
