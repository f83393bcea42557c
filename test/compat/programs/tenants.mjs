// @ts-check
// Uses the client's API for quotas, webhooks and routing.
//   node tenants.mjs ENDPOINTS NAMESPACE     one line a step: "ok NAME" or "FAIL NAME: WHY"
import assert from 'node:assert/strict';
import { connect } from 'quorate';
import { parseByFormat, parseProperties, parseToml, parseYaml } from 'quorate/parsers';

const [endpoints = '', namespace = ''] = process.argv.slice(2);
const quorate = connect({ endpoints, timeoutMs: 60_000, rebalance: false });
const { config, quotas, registry, webhooks } = quorate;

/** @type {Record<string, () => Promise<void>>} */
const steps = {
  async parsers() {
    const formats = /** @type {const} */ ([['yaml', 'a: b', parseYaml], ['toml', 'a = "b"', parseToml], ['properties', 'a=b', parseProperties]]);
    for (const [extension, text, parse] of formats) {
      await config.put(`${namespace}/app.${extension}`, text);
      const document = await config.get(`${namespace}/app.${extension}`);
      assert.ok(document);
      for (const each of [parse, parseByFormat]) assert.equal(JSON.stringify(each(document)), '{"a":"b"}');
    }
  },
  async search() {
    assert.equal((await config.search('a=b', { namespace })).documents.length, 1);
  },
  async promotion() {
    const target = `${namespace}-copy`;
    await config.copy(namespace, target, [{ key: 'app.yaml' }]);
    assert.equal((await config.compare(namespace, target)).documents.length, 2);
  },
  async purge() {
    await config.delete(`${namespace}/app.toml`);
    await config.redact(`${namespace}/app.toml`, 1);
    assert.equal((await config.purge(namespace)).documents, 1);
  },
  async quotas() {
    const owner = /** @type {const} */ ({ scope: 'namespace', name: namespace });
    await quotas.set(owner, { documents: 2 });
    await assert.rejects(config.put(`${namespace}/third`, 'x'), { reason: 'QUOTA_EXCEEDED' });
    assert.equal((await quotas.list()).find(({ name }) => name === namespace)?.used.documents, 2);
    assert.match(JSON.stringify(await quotas.usage()), new RegExp(namespace));
    await quotas.remove(owner);
  },
  async webhooks() {
    const url = 'http://127.0.0.1:1/hook';
    await webhooks.create(namespace, url, { namespaces: [namespace] });
    assert.equal((await webhooks.update(namespace, { paused: true })).paused, true);
    const secret = await webhooks.rotateSecret(namespace);
    assert.equal((await webhooks.reveal(namespace)).secret, secret);
    await webhooks.skip(namespace, { all: true });
    assert.equal((await webhooks.get(namespace)).name, namespace);
    await webhooks.delete(namespace);
    assert.deepEqual(await webhooks.list(), []);
  },
  async subscribers() {
    assert.deepEqual((await registry.listSubscribers(namespace, 'web')).subscribers, []);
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
