import { expect, test } from 'vitest';
import { omitWithheld, withheldVersions } from '../../../src/base/registry/withheld.js';

/** An instance is written as its version, followed by `!` if it fails its checks or `-` if it is DOWN. */
test.each([
  ['', 'v1 v2', ''],
  ['v2=0', 'v1 v2', 'v2'],
  ['v2=0.01', 'v1 v2', ''],
  ['v2=100', 'v0 v1 v2', 'v0 v1'],
  ['v2=100', 'v1 v2-', ''],
  ['v2=0', 'v2', ''],
  ['v2=0', 'v1- v2', ''],
  ['v2=0', 'v1 v2!', 'v2'],
  ['v2=0', 'v1- v2-', 'v2'],
  ['v2=0', 'v1! v1! v2', 'v2'],
  ['v2=5', 'v1 v2!', ''],
  ['v1=100 v2=0', 'v1- v2 v3', 'v2'],
])('the split "%s" among "%s" withholds "%s"', (shares, names, expected) => {
  const split = [...shares.matchAll(/(\w+)=(\S+)/g)].map(([, version = '', n]) => ({ version, percent: Number(n) }));
  const instances = names.split(' ').map((name) => ({
    version: name.slice(0, 2),
    status: name.endsWith('-') ? 'DOWN' : 'UP',
    health: name.endsWith('!') ? 'FAILING' : 'PASSING',
  }));
  expect([...withheldVersions(instances, split)].join(' ')).toBe(expected);
});

test.each([
  ['v1 v1! v2 v2!', 'v1 v1!'],
  ['v2 v2!', 'v2 v2!'],
  ['v2!', 'v2!'],
  ['v1! v2', 'v1! v2'],
  ['v1! v2!', 'v1!'],
])('with v2 withheld, a query that matches "%s" returns "%s"', (matches, expected) => {
  const isUsable = (name: string) => !name.endsWith('!');
  expect(omitWithheld(matches.split(' '), (name) => name.startsWith('v2'), isUsable).join(' ')).toBe(expected);
});
