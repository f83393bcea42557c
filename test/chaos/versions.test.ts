import { expect, it } from 'vitest';
import { seededRandom } from '../../src/base/random.js';
import { VersionMix } from './versions.js';

it('both versions run after every start, and each member runs both over time', () => {
  const names = ['n1', 'n2', 'n3'];
  const mix = new VersionMix('released', seededRandom(1));
  const running = new Map(names.map((name) => [name, mix.scriptFor(name, names)]));
  const seen = new Set<string>();
  for (let round = 0; round < 20; round++)
    for (const name of names) {
      expect(new Set(running.values()).size).toBe(2);
      running.set(name, mix.scriptFor(name, names));
      seen.add(`${name} ${running.get(name)}`);
    }
  expect(seen.size).toBe(6);
});

it('counts each term once for each version that followed its leader', () => {
  const mix = new VersionMix('released', seededRandom(1));
  const observe = (term: number, leader: string, follower: string, followerTerm = term) =>
    mix.observe([
      { role: 'FOLLOWER', term: followerTerm, serverVersion: follower },
      { role: 'LEADER', term, serverVersion: leader },
    ]);
  observe(1, 'old', 'new');
  observe(1, 'old', 'new');
  observe(2, 'new', 'old');
  observe(3, 'new', 'old');
  observe(3, 'new', 'new', 4);
  expect(mix.coverageLine()).toBe('terms by version: new led old in 2, old led new in 1');
});
