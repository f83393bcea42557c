import assert from 'node:assert/strict';
import { cacheFile } from '../cached.js';
import { expectSoon, takes, throughout } from '../expectations.js';
import type { Scenario } from '../scenario.js';
import type { Stage } from '../stage.js';

const untilRejected = (s: Stage, reason: RegExp) =>
  expectSoon(async () => assert.match((await s.consumers())[0]?.refusal ?? '', reason));

const names = async (s: Stage) => (await s.consumers()).map(({ name }) => name).sort();

export const documents: readonly Scenario[] = [
  {
    name: 'a watch waits for a valid version',
    covers: ['for a valid version'],
    except: ['Fails fast at startup'],
    async run(s) {
      await s.put('invalid');
      const program = await s.start();
      const fixed = untilRejected(s, /the value is invalid/).then(() => s.put('Grüezi'));
      const [value] = await Promise.all([program.run('watch', { name: s.document }), fixed]);
      assert.equal(value, 'Grüezi');
    },
  },
  {
    name: 'a watch fails at once for an invalid version',
    covers: [],
    only: 'Fails fast at startup',
    async run(s) {
      await s.put('invalid');
      const program = await s.start();
      await takes(0, 8_000, () =>
        assert.rejects(program.run('watch', { name: s.document }), { reason: 'CONFIG_INVALID' }),
      );
    },
  },
  {
    name: 'the last value stays after an invalid version and after a deletion',
    covers: ['the last value stays', 'every consumer rejects it'],
    async run(s) {
      const program = await s.watching();
      const expectLastValue = async () => assert.equal(await program.run('value', { name: s.document }), 'one');
      await s.put('invalid');
      await untilRejected(s, /the value is invalid/);
      assert.equal((await s.consumers())[0]?.version, 1);
      await expectLastValue();
      await s.admin.config.delete(s.document);
      await program.untilLogged(/does not exist/);
      await expectLastValue();
      await s.put('Grüezi');
      await program.untilValue(s.document, 'Grüezi');
      await s.untilConfirmed();
    },
  },
  {
    name: 'text has no byte order mark',
    covers: ['without its byte order mark'],
    except: ['Parses bytes'],
    async run(s) {
      const program = await s.watching();
      await s.put('\uFEFFtwo');
      await program.untilValue(s.document, 'two');
      await s.admin.config.put(s.document, Buffer.from('\uFEFFGrüezi', 'utf16le'));
      await program.untilValue(s.document, 'Grüezi');
      await s.admin.config.put(s.document, Buffer.from('\uFEFFthree', 'utf16le').swap16());
      await program.untilValue(s.document, 'three');
    },
  },
  {
    name: 'bytes keep their byte order mark',
    covers: [],
    only: 'Parses bytes',
    async run(s) {
      const program = await s.watching();
      await s.put('\uFEFFtwo');
      await program.untilValue(s.document, '\uFEFFtwo');
    },
  },
  {
    name: 'consumers are named after their instance or QUORATE_CONSUMER, and take part in releases',
    covers: ["is named after the client's instance"],
    async run(s) {
      const { config } = s.admin;
      const all = [await s.watching({ service: s.web }), await s.watching()];
      await expectSoon(async () => assert.deepEqual(await names(s), [`${s.web}/${all[0]?.id}`, 'worker-2']));
      const bad = await config.release(s.document, 'invalid', { steps: [{ count: 1 }] });
      const { state, why } = await bad.ended();
      assert.match(`${state}: ${why}`, /^TAKEN_BACK: .*the value is invalid/);
      await s.untilConfirmed();
      const good = await config.release(s.document, 'two', { steps: [{ count: 1 }], manual: true });
      await expectSoon(async () =>
        assert.ok(
          (await s.consumers()).some(({ release }) => release === good.id),
          'no consumer has the canary version',
        ),
      );
      await config.releases.promote(good);
      for (const program of all) await program.untilValue(s.document, 'two');
    },
  },
  {
    name: 'other consumers get a name for their process',
    covers: ['or else a name for the process'],
    except: ['No default consumer'],
    async run(s) {
      await Promise.all([1, 2].map(() => s.watching({ env: { QUORATE_CONSUMER: undefined } })));
      await expectSoon(async () => assert.equal(new Set(await names(s)).size, 2));
    },
  },
  {
    name: 'a listener gets each new value until it is removed, and a watch can be stopped',
    covers: ['after the value has changed'],
    async run(s) {
      const [program, document] = [await s.watching(), { name: s.document }];
      await program.run('listen', document);
      await s.put('two');
      await s.untilConfirmed();
      await program.run('unlisten');
      await s.put('three');
      await s.untilConfirmed();
      assert.deepEqual(await program.run('heard'), ['two']);
      await program.run('unwatch', document);
      await expectSoon(async () => assert.deepEqual(await names(s), []));
      await s.put('four');
      await throughout(500, async () => assert.equal(await program.run('value', document), 'three'));
      for (const _ of ['again', 'twice at a time']) assert.equal(await program.run('watch', document), 'four');
    },
  },
  {
    name: 'a failing listener rejects the version, which stays the value',
    covers: ['If one fails, the version is reported as rejected'],
    async run(s) {
      const program = await s.watching();
      await program.run('listen', { name: s.document });
      await s.put('unusable');
      await untilRejected(s, /the listener failed/);
      assert.equal(await program.run('value', { name: s.document }), 'unusable');
      await s.put('two');
      await s.untilConfirmed();
    },
  },
  {
    name: 'an error about a secret is logged and reported without its message',
    covers: ['For a secret, the message is withheld', 'the error of a cache file'],
    async run(s) {
      await s.fixtures.masterKey();
      const put = (value: string) => s.admin.config.put(s.document, value, { secret: true });
      const program = await s.watching({ file: cacheFile });
      await program.run('listen', { name: s.document });
      const reasons: string[] = [];
      for (const value of ['invalid', 'unusable']) {
        await put(value);
        await untilRejected(s, /./);
        reasons.push((await s.consumers())[0]?.refusal ?? '');
        await put('two');
        await s.untilConfirmed();
      }
      await program.end('orderly');
      await s.write(cacheFile, 'invalid hunter2');
      const next = await s.watching({ file: cacheFile });
      await next.untilLogged(new RegExp(`WARN.*${cacheFile}`));
      const everything = [...reasons, program.log(), next.log()].join('\n');
      assert.doesNotMatch(everything, /the value is invalid|the listener failed|hunter2/);
      assert.match(program.log(), /withheld/);
    },
  },
  {
    name: 'a slow listener delays the confirmation and the next call, but not discovery',
    covers: ['one call at a time', 'confirmed once they have returned'],
    except: ['Synchronous listeners'],
    async run(s) {
      const program = await s.watching();
      const expectBlocked = async () =>
        assert.deepEqual([await program.run('heard'), (await s.consumers())[0]?.current], [['slow'], false]);
      await program.run('listen', { name: s.document });
      await s.put('slow');
      await expectSoon(expectBlocked);
      await s.add('a');
      assert.deepEqual(await program.picks(s.db), ['a']);
      await throughout(1_000, expectBlocked);
      await s.put('two');
      await throughout(1_000, expectBlocked);
      await program.run('resume');
      await s.untilConfirmed();
      assert.deepEqual(await program.run('heard'), ['slow', 'two']);
    },
  },
  {
    name: 'a listener ends on the newest value, although an older one takes longer',
    covers: ['the last call to finish has the newest value'],
    async run(s) {
      const program = await s.watching();
      await program.run('listen', { name: s.document });
      await s.put('slow');
      await expectSoon(async () => assert.deepEqual(await program.run('heard'), ['slow']));
      await s.put('two');
      // This gives a library that does not wait for its listener the time to deliver the new value first.
      await throughout(1_000, async () => assert.ok(!(await program.run('finished')).includes('slow'), 'it waits'));
      await program.run('resume');
      await expectSoon(async () => assert.deepEqual((await program.run('finished')).slice(-2), ['slow', 'two']));
    },
  },
];
