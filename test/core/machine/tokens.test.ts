import { expect, it } from 'vitest';
import { present } from '../../../src/base/assert.js';
import { limits } from '../../../src/base/limits.js';
import type { AuthChange } from '../../../src/core/machine/commands/change-auth.js';
import { replaySince } from '../../../src/core/machine/replay-levels.js';
import { overrideLimit } from '../../support/override-limit.js';
import { Driver, WALL } from './driver.js';

function atLevel(level: number) {
  const driver = new Driver();
  driver.level = level;
  const { tokens } = driver.machine.auth;
  const change = (change: AuthChange) => driver.ok({ kind: 'changeAuth', change }, 'ok');
  const add = (name: string, lifetimeMs: number, sha256 = name) =>
    change({
      action: 'addToken',
      user: 'api',
      name,
      sha256,
      grants: [],
      expiresAtMs: WALL + driver.clock + lifetimeMs,
    });
  change({ action: 'addUser', user: 'api', roles: [] });
  return { driver, tokens, change, add, hashes: () => tokens.all().map(({ sha256 }) => sha256) };
}

it.each([
  [replaySince.expiredCredentials - 1, ['b']],
  [replaySince.expiredCredentials, []],
])('at level %i, revoking a name that two tokens have leaves %j', (level, left) => {
  const { driver, tokens, change, add, hashes } = atLevel(level);
  add('a', 1_000);
  const json = JSON.stringify({ ...present(tokens.get('a'), 'it was added'), id: 99, sha256: 'b' });
  driver.machine.load({ kind: 'named', name: 'token/b', json });
  change({ action: 'revokeToken', user: 'api', name: 'a' });
  expect(hashes()).toEqual(left);
});

it('keeps the latest expired tokens that were in use, until they are replaced or old', () => {
  overrideLimit('expiredTokens', 2);
  const { driver, change, add, hashes } = atLevel(replaySince.expiredCredentials);
  for (const [at, name] of ['a', 'b', 'c', 'unused'].entries()) add(name, 1_000 + at);
  for (const sha256 of ['a', 'b', 'c']) change({ action: 'announceExpiry', sha256 });
  driver.advance(2_000);
  add('x', limits.maxTokenMs);
  expect(hashes()).toEqual(['b', 'c', 'x']);
  add('c', limits.maxTokenMs, 'c2');
  expect(hashes()).toEqual(['b', 'c2', 'x']);
  driver.advance(2_000 + limits.expiredTokenMs);
  add('y', 1_000);
  expect(hashes()).toEqual(['c2', 'x', 'y']);
});

it.each([
  [replaySince.revokedTokens - 1, undefined],
  [replaySince.revokedTokens, 'a'],
])('at level %i, the name of a revoked token is %s, also after a restart', (level, name) => {
  const { driver, change, add } = atLevel(level);
  for (const each of ['a', 'b']) add(each, 1_000);
  change({ action: 'revokeToken', user: 'api', name: 'a' });
  const { revokedTokens } = driver.rebuilt().auth;
  expect(['a', 'b'].map((hash) => revokedTokens.find(hash, WALL)?.name)).toEqual([name, undefined]);
});

it('keeps the names of revoked tokens for a while, at the expense of the user with the most', () => {
  overrideLimit('revokedTokens', 3);
  const { driver, change, add } = atLevel(replaySince.revokedTokens);
  const all = ['leaked', 'a', 'b', 'c', 'd', 'e'];
  const known = (nowMs = WALL) => all.filter((hash) => driver.machine.auth.revokedTokens.find(hash, nowMs));
  const revoke = (name: string) => {
    add(name, 1_000);
    change({ action: 'revokeToken', user: 'api', name });
  };
  change({ action: 'addUser', user: 'eve' });
  change({ action: 'addToken', user: 'eve', name: 'x', sha256: 'leaked', grants: [], expiresAtMs: 2 * WALL });
  change({ action: 'deleteUser', user: 'eve' });
  for (const name of ['a', 'b', 'c', 'd']) revoke(name);
  expect(known()).toEqual(['leaked', 'c', 'd']);
  driver.advance(driver.clock + limits.revokedTokenMs);
  expect(known(WALL + driver.clock)).toEqual([]);
  revoke('e');
  expect(known()).toEqual(['e']);
});
