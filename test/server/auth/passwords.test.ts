import { readdirSync } from 'node:fs';
import { getPriority } from 'node:os';
import { describe, expect, it } from 'vitest';
import type { Principal } from '../../../src/base/ids.js';
import { limits } from '../../../src/base/limits.js';
import { AnonymousCallers } from '../../../src/server/auth/anonymous-callers.js';
import { LoginThrottle } from '../../../src/server/auth/login-throttle.js';
import { PasswordHasher } from '../../../src/server/auth/password-hasher.js';
import { Passwords } from '../../../src/server/auth/passwords.js';

async function setUp() {
  const hasher = new PasswordHasher(4);
  const password = { id: 4 as Principal, hash: await hasher.hash('right') };
  const ann = { id: 3 as Principal, name: 'ann', roles: [], password };
  const passwords = new Passwords(
    { user: (name) => (name === 'ann' ? ann : undefined), catchUp: async () => {} },
    hasher,
  );
  hasher.hashes = 0;
  const check = (password: string, name = 'ann', address = 'a') =>
    passwords.check({ name, password, address }).catch(({ reason }) => reason);
  return { ann, hasher, check };
}
const times = <T>(count: number, make: (n: number) => Promise<T>) =>
  Promise.all(Array.from({ length: count }, (_, n) => make(n)));

describe('passwords', () => {
  it.runIf(process.platform === 'linux')('are hashed at a priority that a busy host does not starve', async () => {
    const threads = () => readdirSync('/proc/self/task').map(Number);
    const before = threads();
    await setUp();
    const started = threads().filter((thread) => !before.includes(thread));
    expect(started.map((thread) => getPriority(thread))).toContain(Math.min(getPriority() + 3, 19));
  });

  it('are salted and Unicode-normalized', async () => {
    const { hasher } = await setUp();
    const hash = await hasher.hash('\u00e4');
    expect(await hasher.hash('\u00e4')).not.toBe(hash);
    expect([
      await hasher.verify('a\u0308', hash),
      await hasher.verify('a', hash),
      await hasher.verify('', undefined),
    ]).toEqual([true, false, false]);
  });

  it('are hashed once for many concurrent correct logins', async () => {
    const { hasher, check } = await setUp();
    expect(new Set(await times(200, () => check('right')))).toEqual(new Set([4]));
    expect(hasher.hashes).toBe(1);
  });

  it('are not checked after five failures, not even against the cache', async () => {
    const { hasher, check } = await setUp();
    await check('right');
    const responses = await times(100, (n) => check(n === 50 ? 'right' : `guess ${n}`));
    expect(responses).toEqual([...Array(5).fill('LOGIN_FAILED'), ...Array(95).fill('LOGIN_DELAYED')]);
    expect(hasher.hashes).toBe(6);
  });

  it('lock nobody out when programs keep repeating one wrong password', async () => {
    const { hasher, check } = await setUp();
    const repeated = times(60, (n) => check('old', 'ann', n < 30 ? 'a' : `host ${n}`));
    expect([await check('right'), await check('right', 'ann', 'new host')]).toEqual([4, 4]);
    expect(new Set(await repeated)).toEqual(new Set(['LOGIN_FAILED']));
    expect(hasher.hashes).toBe(2);
  });

  it('stay throttled when guesses alternate with a repeated wrong password', async () => {
    const { check } = await setUp();
    const responses = await times(12, (n) => check(n % 2 === 0 ? 'old' : `guess ${n}`));
    expect(responses).toEqual([...Array(8).fill('LOGIN_FAILED'), ...Array(4).fill('LOGIN_DELAYED')]);
  });

  it('accept a password that was wrong once it has been set', async () => {
    const { ann, hasher, check } = await setUp();
    expect(await check('next')).toBe('LOGIN_FAILED');
    ann.password = { id: 5 as Principal, hash: await hasher.hash('next') };
    expect(await check('next')).toBe(5);
  });

  it('stop being hashed when one client keeps trying new user names', async () => {
    const { hasher, check } = await setUp();
    await times(100, (n) => check('guess', `user${n}`));
    expect(hasher.hashes).toBe(20);
  });
});

describe('the login backoff', () => {
  it('doubles up to 30 seconds and expires', () => {
    const throttle = new LoginThrottle();
    const waitAfterWrong = (now: number) => {
      throttle.onFailure('a', 'ann', now);
      return throttle.waitMs('a', 'ann', now) / 1_000;
    };
    expect(Array.from({ length: 11 }, () => waitAfterWrong(0))).toEqual([0, 0, 0, 0, 1, 2, 4, 8, 16, 30, 30]);
    expect(waitAfterWrong(600_000)).toBe(0);
  });

  it('throttles a user name attacked from many addresses, except where the user has logged in', () => {
    const throttle = new LoginThrottle();
    throttle.onSuccess('home', 'ann');
    for (let n = 0; n < 20; n++) throttle.onFailure(`address ${n}`, 'ann', 0);
    expect([
      throttle.waitMs('new', 'ann', 0),
      throttle.waitMs('home', 'ann', 0),
      throttle.waitMs('new', 'bob', 0),
    ]).toEqual([1_000, 0, 0]);
  });
});

it('anonymous callers are counted in a bounded table for one day', () => {
  const callers = new AnonymousCallers();
  for (let n = 0; n < limits.anonymousCallers + 50; n++) callers.count(`address ${n}`, 'dns');
  expect(callers.all()).toHaveLength(limits.anonymousCallers + 1);
  expect(callers.all().at(-1)).toMatchObject({ address: 'others', count: 50 });
  callers.tick(Date.now() + 86_400_001);
  callers.count('later', 'dns');
  expect(callers.all()).toMatchObject([{ address: 'later', count: 1 }]);
});
