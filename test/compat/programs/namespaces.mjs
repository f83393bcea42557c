// @ts-check
// Uses the client's API for the removal of namespaces, and conditions.
//   node namespaces.mjs ENDPOINTS NAMESPACE     one line a step: "ok NAME" or "FAIL NAME: WHY"
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http2';
import { createServer as createTcpServer } from 'node:net';
import { connect } from 'quorate';

const [endpoints = '', namespace = ''] = process.argv.slice(2);
const quorate = connect({ endpoints: endpoints.split(','), timeoutMs: 60_000 });
const { changes, cluster, config, registry } = quorate;
const names = [`${namespace}/a`, `${namespace}/b`];

/** @type {Record<string, () => Promise<void>>} */
const steps = {
  async whole() {
    for (const put of ['1', '2']) await config.publish(names.map((name) => ({ name, put })));
    assert.equal((await config.undo({ namespace, key: 'a' }, { dryRun: true })).restOfChange, 1);
    await config.undo({ namespace, key: 'a', whole: true });
    for (const name of names) assert.equal((await config.get(name))?.text(), '1');
    const newest = (await changes.list({ namespace, limit: 3 })).changes;
    assert.deepEqual(newest.map(({ isUndo }) => isUndo), [true, true, false]);
  },
  async conditions() {
    await config.policies.freeze(namespace, { reason: 'sale', until: '+1h' });
    try {
      /** @type {import('quorate').ClusterCondition | undefined} */
      const found = (await cluster.conditions()).find((each) => each.namespace === namespace);
      assert.ok(found?.title && found.message && found.remedy && found.untilMs);
      /** @type {import('quorate').Severity} */
      const severity = found.severity;
      assert.deepEqual([found.kind, severity, found.subject, found.reason], ['freeze', 'planned', namespace, 'sale']);
    } finally {
      await config.policies.unfreeze(namespace);
    }
  },
  async removal() {
    const removed = `${namespace}-removed`;
    const registration = await registry.register({ namespace: removed, service: 'web', id: 'w1', address: '127.0.0.1', port: 9 });
    await config.put(`${removed}/a`, '1');
    const version = (await config.get(`${removed}/a`))?.version ?? Infinity;
    await assert.rejects(config.removeNamespace(removed), { reason: 'NAMESPACE_IN_USE' });
    await registration.close();
    /** @type {import('quorate').RemoveNamespaceOptions} */
    const options = { dryRun: true };
    /** @type {import('quorate').NamespaceContents} */
    const contents = await config.removeNamespace(removed, options);
    assert.deepEqual([contents.exists, contents.documents, contents.versions, contents.directories], [true, 1, 1, []]);
    assert.deepEqual(await config.removeNamespace(removed), contents);
    assert.equal((await config.removeNamespace(removed, options)).exists, false);
    await config.put(`${removed}/a`, '2');
    assert.ok(((await config.get(`${removed}/a`))?.version ?? 0) > version);
  },
  async onError() {
    const resetting = createTcpServer((socket) => socket.destroy()).listen(0, '127.0.0.1');
    await once(resetting, 'listening');
    const { port } = /** @type {import('node:net').AddressInfo} */ (resetting.address());
    const other = connect({ endpoints: [`127.0.0.1:${port}`], timeoutMs: 100 });
    try {
      const instance = { namespace, service: 'web', id: 'w1', address: '127.0.0.1', port: 9 };
      const error = await new Promise((onError, reject) => {
        other.registry.register(instance, { retryInBackground: true, timeoutMs: 100, onError }).catch(reject);
      });
      assert.ok(error instanceof Error);
    } finally {
      await other.close();
      resetting.close();
    }
  },
  async types() {
    createServer().on('request', config.requestCounter());
    /** @type {(found: import('quorate').Degradation) => [boolean | undefined, string[]]} */
    const degradation = ({ removed, candidates }) => [removed, candidates.map(({ role }) => role)];
    /** @type {(preview: import('quorate').ReleasePreview) => readonly string[]} */
    const advice = ({ signalAdvice }) => signalAdvice;
    /** @type {import('quorate').QuorateError['reason'][]} */
    const reasons = ['BACKUP_CANCELED', 'CONNECTION_REJECTED'];
    void [degradation, advice, reasons];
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
