// @ts-check
// Uses the client's API for the timeline, undo and freezes.
//   node timeline.mjs ENDPOINTS NAMESPACE     one line a step: "ok NAME" or "FAIL NAME: WHY"
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { connect } from 'quorate';

const [endpoints = '', namespace = ''] = process.argv.slice(2);
const quorate = connect({ endpoints, timeoutMs: 60_000 });
const { changes, config, registry } = quorate;
const name = `${namespace}/limit`;
const text = async () => (await config.get(name))?.text();

/** @type {Record<string, () => Promise<void>>} */
const steps = {
  async timeline() {
    await config.put(name, '1');
    await config.put(name, '2', { author: 'ann', comment: 'more' });
    const [newest] = (await changes.list({ namespace })).changes;
    assert.ok(newest);
    const { kind, author, reason, undoable, documents } = await changes.get(newest.id);
    assert.deepEqual([kind, author, reason, undoable, documents[0]?.key], ['document', 'ann', 'more', true, 'limit']);
    await changes.undo(newest.id);
    assert.equal(await text(), '1');
    await assert.rejects(changes.get(2 ** 40), { reason: 'CHANGE_NOT_FOUND' });
    assert.deepEqual((await changes.degradations({ namespace })).degradations, []);
  },
  async undo() {
    await config.put(name, '3');
    await config.undo({ namespace, key: 'limit' }, { dryRun: true });
    assert.equal(await text(), '3');
    await config.undo({ namespace, key: 'limit' });
    assert.equal(await text(), '1');
  },
  async freezes() {
    await config.policies.freeze(namespace, { reason: 'sale', until: '+1h' });
    assert.deepEqual((await config.policies.freezes()).map(({ reason }) => reason), ['sale']);
    await assert.rejects(config.put(name, '4'), { reason: 'NAMESPACE_FROZEN' });
    await config.policies.unfreeze(namespace);
    await config.put(name, '4');
  },
  async protection() {
    assert.deepEqual((await config.policies.protection(namespace)).rows, []);
  },
  async discovery() {
    await registry.register({ namespace, service: 'web', id: 'w1', address: '127.0.0.1', port: 9 }, { retryInBackground: true });
    const view = registry.view(namespace, 'web', { allowStale: false });
    await view.ready();
    assert.deepEqual([[...view.current.keys()], view.staleMs], [['w1'], 0]);
  },
  async middleware() {
    const server = createServer((_, response) => response.end('hello')).on('request', config.requestCounter());
    await once(server.listen(0, '127.0.0.1').unref(), 'listening');
    const { port } = /** @type {import('node:net').AddressInfo} */ (server.address());
    assert.equal(await (await fetch(`http://127.0.0.1:${port}/`)).text(), 'hello');
    server.close();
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
await quorate.close({ cause: 'orderly' });
console.log(`end ${failed}`);
