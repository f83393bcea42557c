/** Scenarios in which a release and this checkout meet. The compatibility checks run them. */
import assert from 'node:assert/strict';
import { TestCluster } from '../../support/cluster.js';
import type { Launch } from '../languages.js';
import { fillCache, load, startWithCache } from './cached.js';
import { expectSoon, ifPrompt } from './expectations.js';
import type { Scenario } from './scenario.js';

/** @param old the test program with the release's library */
export const cacheExchange = (old: Launch): Scenario => ({
  name: "each version starts from the other's cache files, also after a downgrade",
  covers: [],
  async run(s) {
    const expectStart = async (launch: Launch, expected: string[]) => {
      s.member.refuse();
      const program = await startWithCache(s, { launch });
      assert.deepEqual(await load(s, program), expected);
      return program;
    };
    await fillCache(s);
    const downgraded = await expectStart(old, ['one', 'a']);
    await Promise.all([s.put('two'), s.add('b')]);
    await s.member.recover();
    await downgraded.untilValue(s.document, 'two');
    await downgraded.untilPicks(s.db, ['a', 'b']);
    await downgraded.run('close', {});
    await expectStart(s.setup.launch, ['two', 'a', 'b']);
  },
});

/** @param script the release's `quorate` command */
export const rollingUpgrade = (launches: readonly Launch[], script: string): Scenario => ({
  name: 'old and new programs stay registered and up to date through a rolling upgrade',
  covers: [],
  async run(s) {
    const cluster = await TestCluster.prepare();
    s.defer(() => cluster.stop());
    for (const { name } of cluster.members) cluster.boot(name, { script });
    await cluster.leader();
    const [admin, via] = [cluster.client(), cluster.endpoints.map((endpoint) => ({ endpoint }))];
    await s.put('one', admin);
    const programs = await Promise.all(
      launches.map(async (launch, at) => {
        const program = await s.start({ launch, via, service: s.web, cacheDir: `services-${at}` });
        await program.run('register');
        await program.run('watch', { name: s.document, file: `app-${at}` });
        return program;
      }),
    );
    const ids = programs.map(({ id }) => id).sort();
    for (const program of programs) await program.untilPicks(s.web, ids);
    const revisions = async () => (await admin.registry.listInstances(s.namespace, 'web')).map((each) => each.revision);
    const before = await revisions();

    const added: string[] = [];
    const expectUnharmed = async (step: string) => {
      added.push(step);
      await Promise.all([s.put(step, admin), s.add(step, {}, admin)]);
      for (const program of programs) {
        await ifPrompt(async () => assert.deepEqual(await program.picks(s.web), ids));
        await program.untilValue(s.document, step);
        await program.untilPicks(s.db, added.toSorted());
        assert.doesNotMatch(program.log(), /ignoring the cache file/);
      }
      await expectSoon(async () => assert.equal((await admin.config.consumers(s.document)).current, ids.length));
      await ifPrompt(async () => assert.deepEqual(await revisions(), before, 'an instance has registered again'));
    };
    for (const { name } of cluster.members) {
      await cluster.signal(name, 'SIGTERM');
      await expectUnharmed(`without-${name}`);
      cluster.boot(name);
      await cluster.leader();
      await expectUnharmed(`upgraded-${name}`);
    }
    await expectSoon(() => admin.cluster.upgrade());
    await expectUnharmed('finalized');
    await Promise.all(programs.map((program) => program.end('close')));
    await ifPrompt(async () => assert.deepEqual(await revisions(), []));
  },
});
