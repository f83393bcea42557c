// @ts-check
// Uses the client's API for callbacks that return promises.
//   node callbacks.mjs ENDPOINTS NAMESPACE     one line a step: "ok NAME" or "FAIL NAME: WHY"
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { connect } from 'quorate';

const [list = '', namespace = ''] = process.argv.slice(2);
const quorate = connect({ endpoints: list.split(','), timeoutMs: 60_000 });
const { config, registry } = quorate;
const anything = /** @type {const} */ ({ '~standard': { version: 1, vendor: 'compat', validate: (/** @type {unknown} */ value) => ({ value }) } });

/** @param {string} what @param {() => boolean} holds */
async function until(what, holds) {
  for (const end = Date.now() + 60_000; !holds(); await sleep(10)) assert.ok(Date.now() < end, `timed out until ${what}`);
}

/** @type {Record<string, () => Promise<void>>} */
const steps = {
  async awaitedCallback() {
    let saved = 0;
    const writer = quorate.bulk({
      async onAcknowledged({ number }) {
        await sleep(50);
        saved = number;
      },
    });
    await writer.publish(`${namespace}/awaited`, 'x');
    await writer.end();
    assert.equal(saved, 1);
  },
  async failedCallback() {
    const failure = new Error('the checkpoint was not saved');
    const writer = quorate.bulk({ onAcknowledged: () => Promise.reject(failure) });
    await writer.publish(`${namespace}/failed`, 'x');
    await assert.rejects(writer.end(), (error) => error === failure);
  },
  async overtakenListener() {
    const name = `${namespace}/app`;
    await config.put(name, 'first');
    const binding = config.bind(namespace, { key: 'app' }, anything);
    await binding.ready();
    /** @type {unknown[]} */
    const applied = [];
    let isSlow = false;
    binding.onChange(async ({ current: value }) => {
      isSlow ||= value === 'slow';
      if (value === 'slow') await until('a later call has ended', () => applied.length > 0);
      applied.push(value);
    });
    await config.put(name, 'slow');
    await until('the slow call has started', () => isSlow);
    await config.put(name, 'newest');
    await until('the listener is called again', () => applied.length === 3);
    assert.deepEqual(applied, ['newest', 'slow', 'newest']);
    binding[Symbol.dispose]();
  },
  async zeroWeight() {
    const instance = { namespace, service: 'web', id: 'a', address: '127.0.0.1', port: 80 };
    await assert.rejects(async () => registry.register({ ...instance, weight: 0 }), /weight must be 1 to 10000/);
    assert.deepEqual(await registry.listInstances(namespace, 'web'), []);
  },
};

let failed = 0;
for (const [name, step] of Object.entries(steps)) {
  try {
    await step();
    console.log(`ok ${name}`);
  } catch (error) {
    failed++;
    console.log(`FAIL ${name}: ${String(error).replaceAll('\n', ' ')}`);
  }
}
await quorate.close();
console.log(`end ${failed}`);
