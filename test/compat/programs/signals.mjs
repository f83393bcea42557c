// @ts-check
// Uses the client's API for abort signals and error callbacks.
//   node signals.mjs ENDPOINTS NAMESPACE     one line a step: "ok NAME" or "FAIL NAME: WHY"
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { connect, QuorateError, ServicePicker } from 'quorate';

const [list = '', namespace = ''] = process.argv.slice(2);
const endpoints = list.split(',');
const quorate = connect({ endpoints, timeoutMs: 60_000, log: undefined, token: undefined });
// Nothing listens on this port.
const offline = connect({ endpoints: ['127.0.0.1:1'] });
const { config, registry } = quorate;
const cause = new Error('the caller gave up');
const aborted = AbortSignal.abort(cause);
const cancelled = { reason: 'CANCELLED', cause };
const anything = /** @type {const} */ ({ '~standard': { version: 1, vendor: 'compat', validate: (/** @type {unknown} */ value) => ({ value }) } });

/** @type {Record<string, () => Promise<void>>} */
const steps = {
  async waits() {
    const view = offline.registry.view(namespace, 'web');
    /** @type {import('quorate').ReadyOptions} */
    const options = { timeoutMs: 50, signal: undefined };
    await assert.rejects(view.ready(options), { reason: 'DEADLINE_EXCEEDED' });
    await assert.rejects(view.ready({ signal: aborted }), cancelled);
    await assert.rejects(offline.config.bind(namespace, { key: 'app' }, anything).ready({ signal: aborted }), cancelled);
    const picker = new ServicePicker(offline.registry, { namespace, zone: undefined });
    await assert.rejects(picker.pick('web', undefined, { signal: aborted }), cancelled);
    const controller = new AbortController();
    const fetching = picker.fetch('web', '/', { signal: controller.signal });
    setTimeout(() => controller.abort(cause), 50);
    await assert.rejects(fetching, cancelled);
    picker[Symbol.dispose]();
  },
  async calls() {
    await assert.rejects(config.get(`${namespace}/app`, { signal: aborted }), cancelled);
    assert.equal(new QuorateError('OUTCOME_UNKNOWN', 'no response', {}, { cause }).cause, cause);
  },
  async bulk() {
    const { signal } = new AbortController();
    const writer = quorate.bulk({ signal, window: undefined });
    await writer.publish(`${namespace}/flushed`, 'x');
    await writer.flush({ signal });
    await writer.end({ signal });
    const disposed = quorate.bulk();
    await disposed.publish(`${namespace}/disposed`, 'x');
    await disposed[Symbol.asyncDispose]();
    for (const key of ['flushed', 'disposed']) assert.equal((await config.get(`${namespace}/${key}`))?.text(), 'x');
  },
  async disposal() {
    /** @type {import('quorate').Input<import('quorate').InstanceData>} */
    const instance = { namespace, service: 'web', id: 'a', address: '127.0.0.1', port: 80, zone: undefined };
    const registration = await registry.register(instance, { ttlMs: undefined });
    const view = registry.view(namespace, 'web');
    await view.ready({ timeoutMs: 60_000 });
    assert.deepEqual([...view.current.keys()], ['a']);
    view[Symbol.dispose]();
    await registration[Symbol.asyncDispose]();
    assert.deepEqual(await registry.listInstances(namespace, 'web'), []);
  },
  async rejectedListener() {
    const name = `${namespace}/app`;
    await config.put(name, 'first');
    const binding = config.bind(namespace, { key: 'app' }, anything);
    await binding.ready();
    binding.onChange(() => Promise.reject(new Error('the listener failed')));
    const warned = (async () => {
      const signal = AbortSignal.timeout(60_000);
      while ((await once(process, 'warning', { signal }))[0].code !== 'QUORATE_CALLBACK_FAILED');
    })();
    await config.put(name, 'second');
    await warned;
    assert.equal(binding.current, 'second');
    binding[Symbol.dispose]();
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
await offline.close({ signal: aborted });
await quorate[Symbol.asyncDispose]();
console.log(`end ${failed}`);
