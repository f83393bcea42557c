import assert from 'node:assert/strict';
import { fillCache, load, startWithCache, unreachable } from '../cached.js';
import { ifPrompt, takes } from '../expectations.js';
import type { Program } from '../program.js';
import { firstTried, type MemberProxy } from '../proxy.js';
import type { Scenario } from '../scenario.js';
import type { Stage } from '../stage.js';

interface Outage {
  readonly name: string;
  /** The cause in errors and warnings. */
  readonly message: RegExp;
  /** How long a program with cache files may take to start. */
  readonly waitMs: readonly [min: number, max: number];
  begin(member: MemberProxy, cutOffMember: string): unknown;
}

const outages: readonly Outage[] = [
  { name: 'is silent', message: /^(?!.*quorum).*timed out/is, waitMs: [2_500, 5_500], begin: (each) => each.freeze() },
  { name: 'refuses', message: /^(?!.*quorum).*refused/is, waitMs: [0, 2_000], begin: (each) => each.refuse() },
  { name: 'lacks a quorum', message: /no quorum/, waitMs: [0, 5_500], begin: (each, cutOff) => each.recover(cutOff) },
];

/** Returns three members that work, and a function that starts their outage. */
async function prepare(s: Stage, { begin }: Outage) {
  const site = await s.fixtures.partitioned();
  const via = await Promise.all([1, 2, 3].map(() => s.proxy(site, site.current)));
  return { ...site, via, fail: () => Promise.all(via.map((member) => begin(member, site.old))) };
}

const withCaches = (outage: Outage): Scenario => ({
  name: `eight cached documents, a service and a registration wait at most once if every member ${outage.name}`,
  covers: ['one wait of 3 s', 'no wait if every member refuses'],
  async run(s) {
    const { admin, via, service, fail } = await prepare(s, outage);
    const keys = [...'abcdefgh'];
    await admin.config.publish(keys.map((key) => ({ name: `${s.namespace}/${key}`, put: key })));
    const loadAll = async (program: Program) => {
      for (const key of keys)
        assert.equal(await program.run('watch', { name: `${s.namespace}/${key}`, file: key }), key);
      assert.deepEqual(await program.picks(service), ['current']);
    };
    const program = await startWithCache(s, { via });
    await loadAll(program);
    await program.run('close', {});
    await fail();
    await program.run('connect', { service: s.web });
    await takes(...outage.waitMs, () => loadAll(program).then(() => program.run('register')));
    const warning = /WARN.*from the (local )?cache file.*/;
    await program.untilLogged(warning);
    await ifPrompt(() => assert.match(warning.exec(program.log())?.[0] ?? '', outage.message));
  },
});

const withoutCaches = (outage: Outage): Scenario => ({
  name: `without a cache, a watch fails after 30 s and names the cause if every member ${outage.name}`,
  covers: ['a watch waits up to 30 s', 'The message says'],
  isSlow: true,
  async run(s) {
    const { via, fail } = await prepare(s, outage);
    await fail();
    const program = await s.start({ via });
    const error = { ...unreachable(s), message: outage.message };
    await takes(29_000, 40_000, () => assert.rejects(program.run('watch', { name: s.document }), error));
  },
});

export const startup: readonly Scenario[] = [
  ...outages.map(withCaches),
  ...outages.map(withoutCaches),
  {
    name: 'without a cache, a pick fails after 10 s and names the cause',
    covers: ['a pick for 10 s'],
    async run(s) {
      s.member.refuse();
      const program = await s.start();
      await takes(9_000, 15_000, () => assert.rejects(program.picks(s.db), { ...unreachable(s), message: /refused/i }));
    },
  },
  {
    name: 'one silent member does not make a program start from its cache',
    covers: ['One silent member'],
    async run(s) {
      await fillCache(s);
      await Promise.all([s.put('two'), s.add('b')]);
      const via = [await s.proxy(), await s.proxy(), s.member];
      // Whichever member the client tries first is the silent one.
      void firstTried(via).then((first) => first.freeze());
      const program = await startWithCache(s, { via });
      await ifPrompt(async () => assert.deepEqual(await load(s, program), ['two', 'a', 'b']));
    },
  },
];
