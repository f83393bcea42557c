// @ts-check
// Uses the client's API for grouped timeline entries and evacuations.
//   node groups.mjs ENDPOINTS NAMESPACE     one line a step: "ok NAME" or "FAIL NAME: WHY"
import assert from 'node:assert/strict';
import { connect, ServicePicker } from 'quorate';

const [endpoints = '', namespace = ''] = process.argv.slice(2);
process.env.QUORATE_ENDPOINTS = endpoints;
const quorate = connect({ timeoutMs: 60_000 });
const { changes, config, registry } = quorate;
const names = [`${namespace}/a`, `${namespace}/b`];

async function newest() {
  const [entry] = (await changes.list({ namespace, limit: 1 })).changes;
  assert.ok(entry);
  return entry;
}

/** @type {Record<string, () => Promise<void>>} */
const steps = {
  async environment() {
    const other = connect();
    await other.cluster.status({ timeoutMs: 60_000 }).finally(() => other.close());
  },
  async groups() {
    await config.publish(names.map((name) => ({ name, put: '1' })));
    const first = await newest();
    await config.publish(names.map((name) => ({ name, put: '2' })), { author: 'ann' });
    const { id, group, groupSize, commitAuthor, subject, layer } = await newest();
    assert.deepEqual([groupSize, commitAuthor, subject, layer], [2, '', '', '']);
    for (const query of [{ group }, { author: 'ann' }, { afterId: first.id }])
      assert.equal((await changes.list({ namespace, ...query })).changes.length, 2);

    /** @type {readonly import('quorate').LeftEntry[] | undefined} */
    const left = (await changes.undo(id, { dryRun: true })).left;
    assert.deepEqual(left?.map(({ undoable }) => undoable), [true]);
    /** @type {import('quorate').UndoChangeOptions} */
    const options = { whole: true };
    await changes.undo(id, options);
    for (const name of names) assert.equal((await config.get(name))?.text(), '1');
    assert.ok((await changes.get(id)).undoneBy > id);
  },
  async coverage() {
    const { unknownService, notCovered = [] } = await changes.list({ namespace, service: 'none' });
    assert.deepEqual([unknownService, notCovered.length > 0], [true, true]);
  },
  async schemas() {
    const [before, after] = ['{"type":"object"}', '{"type":"array"}'];
    for (const text of [before, after]) await config.schemas.put(`${namespace}/typed`, text);
    const { id, name, schema } = await changes.get((await newest()).id);
    assert.deepEqual([name, schema?.before, schema?.after], ['typed', before, after]);
    const [step] = (await changes.undo(id)).steps;
    assert.deepEqual([step?.kind, step?.fromText, step?.toText], ['schema', after, before]);
  },
  async tolerate() {
    const name = `${namespace}/a`;
    const [policy] = await config.policies.put(name, { tolerate: ['refusals'] });
    assert.deepEqual(policy?.tolerate, ['refusals']);
    const release = await config.release(name, '3', { steps: [{ count: 1, forMs: 3_600_000 }], tolerate: ['slowdown'] });
    assert.deepEqual((await config.releases.abort(release)).tolerate, ['refusals', 'slowdown']);
  },
  async override() {
    await config.policies.freeze(namespace, { reason: 'sale', until: '+1h' });
    try {
      await assert.rejects(registry.putService(namespace, 'web', { minUsable: 1 }), { reason: 'NAMESPACE_FROZEN' });
      await registry.putService(namespace, 'web', { minUsable: 1 }, { override: 'urgent' });
      assert.equal((await newest()).override, 'urgent');
    } finally {
      await config.policies.unfreeze(namespace);
    }
  },
  async outcomes() {
    await registry.register({ namespace, service: 'web', id: 'w1', address: '127.0.0.1', port: 9 });
    assert.deepEqual((await registry.listServices(namespace)).map(({ usable }) => usable), [1]);
    const picker = new ServicePicker(registry, { namespace });
    try {
      for (const outcome of /** @type {const} */ (['refused', 'hung', 'ok'])) (await picker.pick('web')).done(outcome);
    } finally {
      picker.close();
    }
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
