/** What a removal leaves for the next owner of the name, and for the administrator. */
import { describe, expect, it, vi } from 'vitest';
import { interruptedRemoval } from '../../../src/base/documents/interrupted-removal.js';
import { QuorateError } from '../../../src/base/errors.js';
import type { Key, Revision } from '../../../src/base/ids.js';
import { limits } from '../../../src/base/limits.js';
import type { Command } from '../../../src/core/machine/commands/all.js';
import { document, publish, register } from '../../core/machine/builders.js';
import { WALL } from '../../core/machine/driver.js';
import { startMember } from '../secrets/fixture.js';
import { outcomeText } from './config-member.js';

const ownerOfLab = ['config write lab', 'service read lab'];

async function start() {
  const member = await startMember({ inUse: false });
  const { replica } = member;
  replica.advance(Date.now() - WALL - 60_000);
  const add = (namespace: string, id: string, ttlMs: number, fields = {}) => {
    const json = { namespace, service: 'web', id, address: '127.0.0.1', port: 1, ...fields };
    return replica.apply({ ...register(id, json, '', ttlMs), namespace } as Command);
  };
  return { ...member, add };
}

describe('a later owner', () => {
  async function handOver() {
    const member = await start();
    const { config, add, replica } = member;
    add('lab', 'old-instance', 1_000, { version: 'old-1' });
    add('lab', 'old-canary', 1_000, { version: 'old-2' });
    await config.put('lab/app', 'old value', { comment: 'old comment' });
    await config.put('lab-2/app', 'kept');
    member.userWith(...ownerOfLab);
    await config.schemas.put('lab/old-*', '{"description": "old schema"}');
    for (const _ of ['suspect', 'gone']) replica.advance(20_000);
    const { revision } = replica.machine;
    const removal = await member.command('config namespace lab --remove --yes');
    expect(removal.code, removal.errors).toBe(0);
    return { ...member, revision, removal };
  }

  it.each(['is granted the name', 'already had access, and writes'])('reads no old revision if it %s', async (how) => {
    const { config, client, replica, revision, removal, userWith } = await handOver();
    expect(removal.errors).toContain('quorate cluster compact');
    const keyAt = (key: string) => async () =>
      replica.machine.keysAt({ key: key as Key, end: undefined, revision: revision as Revision, limit: 1 }).keys;
    // An export that is under way still finishes.
    expect(await keyAt('/quorate/config/lab/app')()).toHaveLength(1);
    const owner = how.includes('granted') ? userWith(...ownerOfLab) : { config, client };
    if (how.includes('writes')) await config.put('lab/new', 'new value');

    for (const key of ['config/lab/app', 'schema/lab/old-*', 'registry/lab/web/old-instance'])
      await expect(keyAt(`/quorate/${key}`)()).rejects.toMatchObject({ reason: 'REVISION_COMPACTED' });
    expect(await keyAt('/quorate/config/lab-2/app')()).toHaveLength(1);
    for await (const event of owner.config.watch({ namespace: 'lab', afterRevision: 1 })) {
      expect(event).toMatchObject({ kind: 'snapshot', resync: true });
      expect(JSON.stringify(event)).not.toContain('"app"');
      break;
    }
    const everything = { key: '/quorate/' as Key, end: '/quorate0' as Key };
    expect(replica.machine.changedKeys(everything, 0).filter((key) => /\/lab\/(app|old|web)/.test(key))).toEqual([]);
  });

  it('sees only the removal on the timeline, and no past of its services', async () => {
    const { http, userWith, add } = await handOver();
    const owner = userWith(...ownerOfLab);
    const entries = async (api = owner.http) => (await api.call('GET /change-log', { namespace: 'lab' })).changes;
    expect(await entries()).toMatchObject([{ kind: 'namespace', groupSize: 1 }]);
    const old = (await entries(http)).find(({ reason }) => reason === 'old comment');
    expect(await outcomeText(owner.client.changes.get(old?.id ?? 0))).toMatch(/^CHANGE_NOT_FOUND/);
    expect(old).toBeDefined();
    expect((await owner.http.call('GET /degradations', {})).degradations).toEqual([]);

    add('lab', 'a', 60_000, { version: 'v1' });
    add('lab', 'b', 60_000, { version: 'v2' });
    expect(JSON.stringify(await entries())).not.toMatch(/old-|recovered/);
    const trend = await owner.http.call('GET /services/{namespace}/{service}/trend', {
      namespace: 'lab',
      service: 'web',
    });
    expect(trend.points.map(({ instances }) => instances)).not.toContain(0);
  });
});

it('the expired services of removed namespaces count as removed, even if nothing else was stored', async () => {
  const { config, replica, http, add, command } = await start();
  for (const id of ['a', 'b', 'c']) add('prod', id, id === 'a' ? 1_000 : 600_000);
  for (let n = 0; n < 20; n++) add(`pr-${n}`, 'a', 1_000);
  for (let n = 0; n < 10; n++) await config.put(`pr-${n}/app`, '1');
  for (const _ of ['suspect', 'gone']) replica.advance(20_000);
  for (let n = 0; n < 20; n++) await config.removeNamespace(`pr-${n}`);
  const listed = async () => (await http.call('GET /degradations', {})).degradations;
  const [first, ...rest] = await listed();
  expect(first).toMatchObject({ namespace: 'prod', removed: false });
  expect(rest.map(({ removed }) => removed)).toEqual(Array(19).fill(true));

  const { revision } = replica.machine;
  for (const name of ['pr-15', 'never-used']) await command(`config namespace ${name} --remove --yes`);
  expect(replica.machine.revision).toBe(revision);

  add('pr-15', 'a', 1_000);
  replica.advance(5_000);
  expect((await listed())[0]).toMatchObject({ namespace: 'pr-15', removed: false });
});

describe('an interrupted removal', () => {
  /** Registers an instance just before or after the removal's nth command. */
  async function interrupted(count: number, step: number, when: 'before' | 'after') {
    const member = await start();
    const { replica, add } = member;
    for (let at = 0; at < count; at += 100)
      replica.apply(publish(Array.from({ length: 100 }, (_, i) => document(`big/d${at + i}`, '1'))));
    const submit = replica.submit.bind(replica);
    let steps = 0;
    const spy = vi.spyOn(replica, 'submit').mockImplementation((command, id, deadline, done, ...rest) => {
      const intrude = command.kind === 'removeNamespace' && ++steps === step ? () => add('big', 'a', 1_000) : undefined;
      if (when === 'before') intrude?.();
      const finish: typeof done = (...outcome) => {
        if (when === 'after') intrude?.();
        done(...outcome);
      };
      return submit(command, id, deadline, finish, ...rest);
    });
    return { ...member, spy };
  }
  const perStep = limits.purgedVersionsPerCommand / 2;

  it.each([
    ['a step', 2, 'before', perStep],
    ['the next request', limits.purgedDocumentsPerCall / perStep, 'after', limits.purgedDocumentsPerCall],
  ] as const)('says what is gone if %s is rejected, and a second run finishes it', async (_, step, when, erased) => {
    const count = limits.purgedDocumentsPerCall + 100;
    const { command, replica, config } = await interrupted(count, step, when);
    const { code, errors } = await command('config namespace big --remove --yes');
    expect(code).toBe(4);
    expect(errors).toContain(`${erased} of its ${count} documents are erased for good, and ${count - erased} remain`);
    expect(errors).toMatch(/instances.*run it again/);
    replica.advance(5_000);
    expect(await config.removeNamespace('big')).toMatchObject({ documents: count - erased });
    expect(await config.removeNamespace('big')).toMatchObject({ exists: false });
  });

  it('reports the same over HTTP, instead of a success', async () => {
    const { http } = await interrupted(2 * perStep, 2, 'before');
    await expect(http.call('DELETE /namespaces/{namespace}', { namespace: 'big' })).rejects.toThrow(
      `${perStep} of its ${2 * perStep} documents are erased`,
    );
  });

  it.each([
    [{ erased: 0, remaining: undefined, total: 0 }, 'it had no documents, but some of its other records may be erased'],
    [{ erased: 1, remaining: 1, total: 2 }, '1 of its 2 documents is erased for good, and 1 remains'],
  ])('describes %j', (progress, text) => {
    expect(interruptedRemoval(new QuorateError('NO_QUORUM', 'no leader'), 'big', progress).message).toContain(text);
  });

  it('is an ordinary rejection if the first step fails', async () => {
    const { config } = await interrupted(100, 1, 'before');
    expect(await outcomeText(config.removeNamespace('big'))).toMatch(/^NAMESPACE_IN_USE: cannot remove big[^.]*$/);
  });

  it('does not claim to know what is gone if the quorum is lost', async () => {
    const { config, replica, spy } = await interrupted(100, 0, 'before');
    spy.mockImplementation((_command, _id, _deadline, done) => {
      replica.loseLeader();
      done(new QuorateError('NO_QUORUM', 'no leader'), undefined);
      return { cancel() {} };
    });
    expect(await outcomeText(config.removeNamespace('big', { timeoutMs: 1_500 }))).toMatch(
      /of its 100 documents may be erased for good.*run it again/,
    );
  });
});

describe('versions that do not start at 1', () => {
  async function afterRemoval() {
    const member = await start();
    for (const value of ['a', 'b']) await member.config.put('pr-1/app', value);
    await member.config.removeNamespace('pr-1');
    return member;
  }

  it('the timeline shows the diffs of a removed namespace as no longer kept', async () => {
    const { command } = await afterRemoval();
    expect(await command('changes --since 1h --diff')).toMatchObject({
      code: 0,
      output: expect.stringContaining('no longer kept'),
    });
  });

  it.each([1, 12])('the first of %i versions is compared with nothing', async (count) => {
    const { command, config, http } = await afterRemoval();
    const { version } = await config.put('new/app', 'first');
    for (let n = 1; n < count; n++) await config.put('new/app', `${n}`);
    expect(await command(`config diff new/app --to ${version}`)).toMatchObject({
      code: 0,
      output: expect.stringContaining('--- new/app (nothing)'),
    });
    const { versions } = await http.call('GET /history/{namespace}/{key...}', { namespace: 'new', key: 'app' });
    expect(versions.filter(({ first }) => first)).toMatchObject([{ version }]);
    expect((await command('config rollback new/app --to 1h --dry-run')).output).toMatch(/delete/i);
  });

  it('a version whose predecessor was pruned is not taken for the first', async () => {
    const { command, config, replica } = await afterRemoval();
    for (let n = 0; n <= limits.keptVersions; n++) replica.apply(publish([document('new/app', `${n}`)]));
    const oldest = (await config.history('new/app')).at(-1);
    expect((await command(`config diff new/app --to ${oldest?.version}`)).code).toBe(3);
  });
});
