import assert from 'node:assert/strict';
import { readdirSync, readFileSync, statSync } from 'node:fs';
import { setTimeout as pause } from 'node:timers/promises';
import { cacheFile, fillCache, load, serviceFiles, startWithCache, unreachable, watchWithCache } from '../cached.js';
import { expectSoon, ifPrompt, throughout } from '../expectations.js';
import { revertedDocument } from '../fixtures.js';
import type { Program } from '../program.js';
import type { Scenario } from '../scenario.js';
import type { Stage } from '../stage.js';

/** Waits for a warning about the document's file, and one about the service's. */
function untilBothWarn({ log }: Program, ...patterns: RegExp[]): Promise<void> {
  return expectSoon(() => {
    const lines = log().match(/WARN.*/g) ?? [];
    const { length } = lines.filter((line) => patterns.every((pattern) => pattern.test(line)));
    assert.equal(length, 2, `${length} warnings match ${patterns.join(' and ')}, expected 2`);
  });
}

/** Checks that a watch does not start from its file: it fails, or waits until `provide` has made "fresh" available. */
async function expectIgnored(watch: Promise<string>, { log }: Program, why: string, provide: () => Promise<unknown>) {
  let result: string | undefined;
  const ended = watch
    .catch(() => 'failed')
    .then((value) => {
      result = value;
    });
  const warning = new RegExp(`WARN(?=.*${cacheFile})(?=.*ignoring the cache file).*${why}`);
  await expectSoon(() => assert.ok(result === 'one' || warning.test(log()), `the program has not logged ${warning}`));
  await throughout(3_500, () => assert.notEqual(result, 'one', 'the watch has used the cache file'));
  await provide();
  await ended;
  assert.match(result ?? '', /^(fresh|failed)$/);
}

function lostCopies(s: Stage): string[] {
  return readdirSync(s.path('.')).flatMap((name) => (name.startsWith(`${cacheFile}.lost-`) ? s.path(name) : []));
}

async function down(s: Stage) {
  const member = await s.proxy(await s.fixtures.other());
  member.refuse();
  return member;
}

export const caches: readonly Scenario[] = [
  {
    name: 'a program starts from its files without the cluster, and then catches up',
    covers: ['`QUORATE_CACHE_DIR`', 'A watch can have a cache file', 'only its owner can read'],
    async run(s) {
      await fillCache(s);
      assert.equal(statSync(s.path(cacheFile)).mode & 0o077, 0);
      s.member.refuse();
      await Promise.all([s.put('two'), s.add('b')]);
      const program = await startWithCache(s);
      assert.deepEqual(await load(s, program), ['one', 'a']);
      await s.member.recover();
      await program.untilValue(s.document, 'two');
      await program.untilPicks(s.db, ['a', 'b']);
    },
  },
  {
    name: 'closing waits for the files',
    covers: ['Closing the client waits for'],
    async run(s) {
      await s.add('a');
      // A job gets its last two commands together, so that no time passes between them.
      const env = { QUORATE_CONSUMER: undefined };
      const [reader, caller] = await Promise.all([startWithCache(s, { env }), startWithCache(s, { env })]);
      await Promise.all([watchWithCache(s, reader), reader.end('close'), caller.picks(s.db), caller.end('close')]);
      assert.ok(statSync(s.path(cacheFile)).size > 0, 'the file is empty');
      s.member.refuse();
      assert.deepEqual(await load(s, await startWithCache(s)), ['one', 'a']);
    },
  },
  {
    name: 'one shared endpoint is enough, and the use is logged with its age',
    covers: ['is logged as a warning, with its age', 'shares an endpoint'],
    async run(s) {
      const startedMs = Date.now();
      await fillCache(s, { via: await s.threeMembers() });
      s.member.refuse();
      await pause(2_000);
      const program = await startWithCache(s, { via: [await down(s), { endpoint: `http://${s.member.endpoint}` }] });
      assert.deepEqual(await load(s, program), ['one', 'a']);
      const age = /\bage\W+(\d+) ?s/;
      await untilBothWarn(program, /cache/, age);
      for (const [, seconds] of program.log().matchAll(new RegExp(age, 'g')))
        assert.ok(Number(seconds) >= 2 && Number(seconds) <= (Date.now() - startedMs) / 1_000 + 1, `age ${seconds} s`);
    },
  },
  {
    name: 'files that share no endpoint are ignored while no member is reachable',
    covers: ['shares no endpoint', 'as if there were no file'],
    isSlow: true,
    async run(s) {
      await fillCache(s);
      const production = await down(s);
      await s.put('fresh', (await s.fixtures.other()).admin);
      const program = await startWithCache(s, { via: [production] });
      await assert.rejects(program.picks(s.db), unreachable(s));
      await expectIgnored(watchWithCache(s, program), program, 'shares no endpoint', () => production.recover());
      await untilBothWarn(program, /ignoring the cache file/, /shares no endpoint/);
    },
  },
  {
    name: 'files of another cluster are ignored, even at the same endpoint, and are replaced',
    covers: ['has responded, and is another one', 'names its cluster'],
    async run(s) {
      await fillCache(s);
      const { admin, endpoint } = await s.fixtures.other();
      await Promise.all([s.member.recover(endpoint), s.add('b', {}, admin)]);
      const program = await startWithCache(s);
      await ifPrompt(async () => assert.deepEqual(await program.picks(s.db), ['b']));
      await expectIgnored(watchWithCache(s, program), program, 'another cluster', () => s.put('fresh', admin));
      await untilBothWarn(program, /ignoring the cache file/, /another cluster/);
      await program.untilValue(s.document, 'fresh');
      await program.run('close', {});
      s.member.refuse();
      await program.run('connect', {});
      assert.deepEqual(await load(s, program), ['fresh', 'b']);
    },
  },
  {
    name: 'files of another cluster are ignored if that cluster has no quorum',
    covers: ['has responded, and is another one'],
    async run(s) {
      const site = await s.fixtures.partitioned();
      const member = await s.proxy(site, (await s.fixtures.main()).endpoint);
      await fillCache(s, { via: [member] });
      await member.recover(site.old);
      const program = await startWithCache(s, { via: [member] });
      const provide = () => s.put('fresh', site.admin).then(() => member.recover(site.current));
      await ifPrompt(() => assert.rejects(program.picks(s.db)));
      await expectIgnored(watchWithCache(s, program), program, 'another cluster', provide);
    },
  },
  {
    name: 'a restored cluster is the same one, even at another endpoint',
    covers: ['has responded, and is the same one', 'restored from a backup'],
    async run(s) {
      const { original, copy } = await s.fixtures.restored();
      await s.put('one', original.admin);
      await fillCache(s, { via: [original] }, original.admin);
      // The backup is older than the document.
      const program = await startWithCache(s, { via: [copy] });
      assert.equal(await ifPrompt(() => watchWithCache(s, program)), 'one');
    },
  },
  ...['running', 'stopped'].map(
    (state): Scenario => ({
      name: `a ${state} program warns of a version that a restore has lost, and keeps a copy`,
      covers: ['If a restore takes a document back'],
      async run(s) {
        const { original, copy } = await s.fixtures.restored();
        const member = await s.proxy(original);
        const program = await s.start({ via: [member] });
        const watch = () => program.run('watch', { name: revertedDocument, file: cacheFile });
        assert.equal(await watch(), 'newer');
        if (state === 'stopped') await program.run('close', {});
        member.refuse();
        await member.recover(copy.endpoint);
        if (state === 'stopped') await program.run('connect', {}).then(watch);
        await program.untilValue(revertedDocument, 'older');
        await expectSoon(() => assert.match(program.log(), /WARN.*has lost version 2.*app\.cache\.lost-\d+/));
        await program.run('close', {});
        const [file = '', ...more] = lostCopies(s);
        assert.match(readFileSync(file, 'utf8'), /newer/);
        assert.deepEqual([statSync(file).mode & 0o077, more], [0, []]);
      },
    }),
  ),
  {
    name: 'no copy is kept of a canary version that is rolled back, or of a purged document',
    covers: ['If a restore takes a document back'],
    async run(s) {
      const program = await s.watching({ file: cacheFile });
      await s.put('two');
      const release = await s.admin.config.release(s.document, 'candidate', { steps: [{ count: 1 }], manual: true });
      await program.untilValue(s.document, 'candidate');
      await s.admin.config.releases.abort(release);
      await program.untilValue(s.document, 'two');
      await program.run('close', {});
      await s.admin.config.delete(s.document);
      await s.admin.config.purge(s.namespace);
      await s.put('three');
      await program.run('connect', {});
      await watchWithCache(s, program);
      await program.untilValue(s.document, 'three');
      await program.run('close', {});
      assert.deepEqual(lostCopies(s), []);
    },
  },
  {
    name: "another document's file is ignored",
    covers: ['is for another document'],
    async run(s) {
      await fillCache(s);
      const name = `${s.namespace}/other`;
      await s.admin.config.put(name, 'fresh');
      s.member.refuse();
      const program = await s.start();
      const watch = program.run('watch', { name, file: cacheFile });
      await expectIgnored(watch, program, 'another document', () => s.member.recover());
    },
  },
  {
    name: 'a file that a person has written is used with any endpoints',
    covers: ['has no label'],
    async run(s) {
      await fillCache(s);
      const documents = [{ key: 'app', value: 'edited' }];
      const binding = JSON.stringify({ format: 'quorate-binding-1', of: s.document, documents });
      await s.write(cacheFile, s.library === 'TypeScript' ? binding : 'edited');
      assert.equal(await watchWithCache(s, await s.start({ via: [await down(s)] })), 'edited');
    },
  },
  {
    name: 'every start labels the files with its endpoints',
    covers: ['Every start with a reachable cluster renews the label'],
    async run(s) {
      await fillCache(s);
      const moved = await s.proxy();
      const program = await startWithCache(s, { via: [moved] });
      await load(s, program);
      await program.run('close', {});
      moved.refuse();
      await program.run('connect', {});
      assert.deepEqual(await load(s, program), ['one', 'a']);
    },
  },
  {
    name: 'damaged files are ignored with a warning, and are replaced',
    covers: ['is damaged or invalid'],
    async run(s) {
      await fillCache(s);
      const files = [cacheFile, ...serviceFiles(s)];
      for (const file of files) await s.write(file, 'invalid\0');
      const program = await startWithCache(s);
      assert.deepEqual(await load(s, program), ['one', 'a']);
      await untilBothWarn(program, /cache/);
      for (const file of files)
        await expectSoon(() => assert.doesNotMatch(readFileSync(s.path(file), 'utf8'), /^invalid/));
    },
  },
  {
    name: 'the file stands in for a version that is invalid or missing',
    covers: ['the published version is missing or invalid'],
    async run(s) {
      const program = await s.watching({ file: cacheFile });
      for (const spoil of [() => s.put('invalid'), () => s.admin.config.delete(s.document)]) {
        await program.run('close', {});
        await spoil();
        await program.run('connect', {});
        assert.equal(await watchWithCache(s, program), 'one');
      }
    },
  },
  {
    name: 'after access is denied, the cached document is used, but not the cached instances',
    covers: ['access is denied', 'denies access to'],
    except: ['Fails fast at startup'],
    async run(s) {
      const { admin, ...login } = await s.login([`config read ${s.document}`, `service read ${s.db}`]);
      await fillCache(s, login, admin);
      await admin.auth.revokeRole(s.namespace, s.namespace);
      const program = await startWithCache(s, login);
      assert.equal(await watchWithCache(s, program), 'one');
      await ifPrompt(() => assert.rejects(program.picks(s.db), { reason: 'PERMISSION_DENIED' }));
    },
  },
  {
    name: 'a canary version is written only once it is promoted',
    covers: ['written only once it is promoted'],
    async run(s) {
      const program = await s.watching({ file: cacheFile });
      const isCached = () => readFileSync(s.path(cacheFile), 'utf8').includes('candidate');
      const release = await s.admin.config.release(s.document, 'candidate', { steps: [{ count: 1 }], manual: true });
      await program.untilValue(s.document, 'candidate');
      await s.untilConfirmed();
      await throughout(500, () => assert.ok(!isCached(), 'the canary version is in the file'));
      await s.admin.config.releases.promote(release);
      await expectSoon(() => assert.ok(isCached(), 'the promoted version is not in the file'));
    },
  },
];
