// @ts-check
// Uses the client's API for namespaces, schemas, layers, releases, proposals, secrets and users.
//   node features.mjs ENDPOINTS NAMESPACE     one line a step: "ok NAME" or "FAIL NAME: WHY". The members need the master key k1.
import assert from 'node:assert/strict';
import { connect, QuorateError } from 'quorate';

const [endpoints = '', namespace = ''] = process.argv.slice(2);
const quorate = connect({ endpoints, timeoutMs: 60_000, consumer: { name: 'features', zone: 'a', labels: { tier: 'beta' } } });
const { config, auth, audit, secrets } = quorate;
const [endpoint = ''] = endpoints.split(',');

/** @type {Record<string, () => Promise<void>>} */
const steps = {
  async namespaces() {
    assert.equal((await config.putNamespace(namespace, { checkForm: true })).checkForm, true);
    assert.equal((await config.namespace(namespace)).approvals, 0);
    await config.put(`${namespace}/canary`, 'stable');
    assert.ok((await config.namespaces()).some(({ name }) => name === namespace));
  },
  async schemas() {
    const name = `${namespace}/checked/*`;
    await config.schemas.put(name, { type: 'object', required: ['limit'] }, { fromNowOn: true });
    assert.match((await config.schemas.get(name))?.text ?? '', /limit/);
    assert.equal((await config.schemas.list(namespace, { key: 'checked/a.json' })).length, 1);
    const invalid = config.check([{ name: `${namespace}/checked/a.json`, put: {} }]);
    await assert.rejects(invalid, (error) => error instanceof QuorateError && error.reason === 'SCHEMA_MISMATCH');
    await config.schemas.delete(name);
  },
  async layers() {
    await config.putJson(`${namespace}/base.json`, { a: 1, b: 1 });
    await config.putJson(`${namespace}/app.json`, { b: 2 }, { layers: [`${namespace}/base.json`], part: 'own' });
    assert.deepEqual((await config.get(`${namespace}/app.json`))?.json(), { a: 1, b: 2 });
    const { layers, origins } = await config.source(`${namespace}/app.json`, { origins: true });
    assert.deepEqual([layers.length, origins.length], [1, 2]);
  },
  async releases() {
    const release = await config.release(`${namespace}/canary`, 'candidate', { steps: [{ percent: 10 }], manual: true });
    assert.equal((await config.get(`${namespace}/canary`, { stable: true }))?.text(), 'stable');
    const open = [];
    for await (const { id } of config.releases.list(namespace, { open: true })) open.push(id);
    assert.deepEqual(open, [release.id]);
    await config.releases.move(release, 'FINISH', { comment: 'promoted' });
    assert.equal((await release.ended()).state, 'FOR_ALL');
    assert.equal((await config.releases.get(release)).why.length > 0, true);
  },
  async proposals() {
    const { id } = await config.proposals.propose([{ name: `${namespace}/later`, put: 'x' }], { at: '+48h' });
    assert.equal((await config.proposals.get(id)).state, 'WAITING');
    const waiting = [];
    for await (const proposal of config.proposals.list({ namespace })) waiting.push(proposal.id);
    assert.deepEqual(waiting, [id]);
    assert.equal((await config.proposals.withdraw(id)).state, 'WITHDRAWN');
  },
  async secrets() {
    await secrets.use('k1');
    await config.put(`${namespace}/password`, 'sealed', { secret: true });
    assert.equal((await config.get(`${namespace}/password`))?.text(), 'sealed');
    assert.equal(typeof (await secrets.rotate(namespace)), 'number');
    assert.deepEqual((await secrets.status()).keys.map(({ name, inUse }) => [name, inUse]), [['k1', true]]);
  },
  async users() {
    const [user, role, grant] = [namespace, namespace, `config read ${namespace}/*`];
    await auth.addRole(role);
    await auth.grant(role, grant);
    await auth.addUser(user, { password: 'the first password' });
    await auth.setPassword('the second password', { user });
    await auth.setPerson(user, 'ann');
    await auth.grantRole(user, role);
    const { secret } = await auth.createToken('ci', { user, ttlMs: 3_600_000 });
    const asUser = connect({ endpoints, timeoutMs: 60_000, token: secret });
    assert.equal((await asUser.auth.whoAmI().finally(() => asUser.close())).user, user);
    assert.deepEqual((await auth.users({ name: user })).map(({ roles, person }) => [roles, person]), [[[role], 'ann']]);
    assert.equal((await auth.roles({ name: role }))[0]?.grants.length, 1);
    assert.equal((await auth.tokens({ user }))[0]?.name, 'ci');
    assert.ok((await auth.whoCan(grant)).users.some(({ name }) => name === user));
    await auth.revokeToken('ci', { user });
    await auth.revokeRole(user, role);
    await auth.revoke(role, grant);
    await auth.deleteUser(user);
    await auth.deleteRole(role);
  },
  async audit() {
    assert.ok(Array.isArray((await audit.list(endpoint, { limit: 1 })).entries));
    assert.deepEqual((await audit.verify(endpoint)).findings, []);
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
