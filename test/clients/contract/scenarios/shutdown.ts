import assert from 'node:assert/strict';
import { expectSoon, ifPrompt, takes, throughout } from '../expectations.js';
import type { LibraryName } from '../libraries.js';
import type { Program } from '../program.js';
import type { Scenario } from '../scenario.js';
import type { Stage } from '../stage.js';

type Causes = Partial<Record<Parameters<Program['end']>[0], 'orderly' | 'crash' | 'unknown'>>;

/** The reference's table of exit causes. */
const everywhere: Causes = { failure: 'crash', close: 'unknown', SIGKILL: undefined };
const causes: Record<LibraryName, Causes> = {
  TypeScript: { orderly: 'orderly', uncaught: 'crash', status: 'crash' },
  Python: { orderly: 'orderly', SIGTERM: 'orderly', uncaught: 'crash', status: 'crash' },
  Go: { orderly: 'orderly', uncaught: 'crash' },
  Java: { SIGTERM: 'orderly', status: 'crash', return: 'unknown' },
};

const expectDraining = async (s: Stage) => assert.equal((await s.instances())[0]?.status, 'DRAINING');

/** Adds a consumer of `web` that acknowledges no drain. Returns a function that removes it. */
async function holdDrains(s: Stage): Promise<() => void> {
  const watch = s.admin.registry.watch({ namespace: s.namespace, services: ['web'], subscriber: s.namespace });
  s.defer(() => watch.close());
  await watch[Symbol.asyncIterator]().next();
  return () => watch.close();
}

async function closeInOutage(s: Stage, options: { timeoutMs?: number }, maxMs: number): Promise<void> {
  const via = await s.threeMembers();
  const program = await s.watching({ via, service: s.web });
  for (const key of 'abcde') {
    await s.admin.config.put(`${s.namespace}/${key}`, key);
    await program.run('watch', { name: `${s.namespace}/${key}` });
  }
  for (const member of via) member.freeze();
  await takes(0, maxMs, () => program.run('close', options));
  await takes(0, 5_000, () => expectSoon(async () => assert.deepEqual(await program.run('threads'), [])));
}

export const shutdown: readonly Scenario[] = [
  {
    name: 'closing deregisters, and leaves no consumer, thread or connection',
    covers: ['stops its threads and connections'],
    async run(s) {
      const program = await s.watching({ service: s.web });
      await program.picks(s.web);
      assert.notDeepEqual(await program.run('threads'), []);
      await program.run('close', {});
      await ifPrompt(async () => assert.deepEqual([await s.instances(), await s.consumers()], [[], []]));
      await expectSoon(async () =>
        assert.deepEqual([await program.run('threads'), s.member.connections.open], [[], 0]),
      );
    },
  },
  {
    name: 'a drain lasts as long as consumers cache, even beyond the lease, and watches continue',
    covers: ["for as long as its consumers' caches"],
    isSlow: true,
    async run(s) {
      await s.admin.registry.putService(s.namespace, 'web', { minDrainMs: 23_000 });
      const program = await s.watching({ service: s.web });
      const listed = expectSoon(() => expectDraining(s)).then(() => throughout(14_000, () => expectDraining(s)));
      await Promise.all([takes(22_500, 35_000, () => program.run('drain')), listed]);
      assert.deepEqual(await s.instances(), []);
      await s.put('two');
      await program.untilValue(s.document, 'two');
    },
  },
  {
    name: 'closing waits 20 s for a consumer that does not acknowledge the drain',
    covers: ['drains the instance for up to 20 s'],
    except: ['Explicit drain'],
    isSlow: true,
    async run(s) {
      const program = await s.watching({ service: s.web });
      await holdDrains(s);
      await takes(19_000, 28_000, () => program.run('close', {}));
      // The deregistration gets only what the drain leaves of the deadline.
      await ifPrompt(async () => assert.deepEqual(await s.instances(), []));
    },
  },
  {
    name: 'closing gives up on a silent cluster',
    covers: ['It gives up after 7 s'],
    run: (s) => closeInOutage(s, {}, 10_000),
  },
  {
    name: 'closing keeps its deadline',
    covers: [],
    except: ['Explicit drain'],
    run: (s) => closeInOutage(s, { timeoutMs: 1_000 }, 3_000),
  },
  {
    name: 'after SIGTERM, the server serves during the drain, and then finishes its requests',
    covers: ['gives requests in progress one minute'],
    except: ['No built-in server'],
    async run(s) {
      const [program, release] = [await s.serving(), await holdDrains(s)];
      const ended = program.end('SIGTERM');
      await expectSoon(() => expectDraining(s));
      await throughout(1_000, async () => assert.equal(await program.request('/'), 200));
      const last = program.request('/?ms=5000');
      await program.untilLogged(/handling ms=5000/);
      release();
      assert.deepEqual([await last, await ended], [200, s.library === 'Java' ? 143 : 0]);
      assert.deepEqual([await s.instances(), s.member.exit?.cause], [[], 'orderly']);
    },
  },
  {
    name: 'after SIGINT, the server waits no longer than its grace period',
    covers: ['The `grace` option'],
    except: ['No built-in server'],
    async run(s) {
      const program = await s.serving({ graceMs: 2_000 });
      const hung = program.request('/?ms=600000');
      await program.untilLogged(/handling ms=600000/);
      await takes(2_000, 15_000, () => program.end('SIGINT'));
      assert.deepEqual([await hung, await s.instances(), s.member.exit?.cause], [0, [], 'orderly']);
    },
  },
  {
    name: 'a job ends in order, however short it is',
    covers: ['needs no request counts'],
    async run(s) {
      await s.put('one');
      const program = await s.start();
      await program.run('watch', { name: s.document });
      await program.end(s.library === 'Python' ? 'return' : 'orderly');
      await expectSoon(() => assert.equal(s.member.connections.open, 0));
      await ifPrompt(() => assert.equal(s.member.exit?.cause, 'orderly'));
    },
  },
  {
    name: 'reports why the process ends, without the message of an exception',
    covers: [
      'needs to know why',
      'the end of the `with` block',
      '`Shutdown(ctx, nil)`',
      '`abort(failure)`',
      '`process.exitCode`',
      'falls silent',
    ],
    async run(s) {
      const expected = { ...causes[s.library], ...everywhere };
      for (const how of Object.keys(expected) as (keyof Causes)[]) {
        const member = await s.proxy();
        await (await s.watching({ via: [member] })).end(how);
        await expectSoon(() => assert.equal(member.connections.open, 0));
        await ifPrompt(() => assert.equal(`${how}: ${member.exit?.cause}`, `${how}: ${expected[how]}`));
        assert.doesNotMatch(member.exit?.reason ?? '', /secret/);
      }
    },
  },
];
