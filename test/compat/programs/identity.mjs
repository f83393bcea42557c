// @ts-check
// Uses the client's API for issuers, release policies and shared instances.
//   node identity.mjs ENDPOINTS NAMESPACE     one line a step: "ok NAME" or "FAIL NAME: WHY"
import assert from 'node:assert/strict';
import { generateKeyPairSync, sign } from 'node:crypto';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { connect, ServicePicker } from 'quorate';
import { freePort, freePorts, startCluster, until } from 'quorate/testing';

/**
 * The added types that no step names.
 * @typedef {[import('quorate').AnalysisSample, import('quorate').GroupSample, import('quorate').Rollout, import('quorate').IssuersClient, import('quorate').PolicyClient, import('quorate').Issuer, import('quorate').JwtTest, import('quorate').GroupMapping, import('quorate').InstanceOrigin, import('quorate').WeightOverride, import('quorate').ReleasePolicy, import('quorate').WorkloadRule, import('quorate').NewRuleOptions, import('quorate').ExchangeOptions, import('quorate').SetWeightOptions, import('quorate/testing').TemporaryCluster, import('quorate/testing').Listener, import('quorate/testing').MemberAddresses]} Types
 */

const [endpoints = '', namespace = ''] = process.argv.slice(2);
const quorate = connect({ endpoints, timeoutMs: 60_000 });
const { auth, cluster, config, issuers, registry, webhooks } = quorate;
const commit = 'c0ffee'.padEnd(40, '0');
const url = `https://${namespace}.invalid`;
const keys = generateKeyPairSync('ec', { namedCurve: 'P-256' });

function jwt() {
  const iat = Math.floor(Date.now() / 1_000);
  const parts = [{ alg: 'ES256', kid: 'k' }, { iss: url, aud: 'compat', sub: 'pod-1', iat, exp: iat + 600 }];
  const signed = parts.map((part) => Buffer.from(JSON.stringify(part)).toString('base64url')).join('.');
  return `${signed}.${sign('sha256', Buffer.from(signed), { key: keys.privateKey, dsaEncoding: 'ieee-p1363' }).toString('base64url')}`;
}

/** @type {Record<string, () => Promise<void>>} */
const steps = {
  async issuers() {
    const jwks = JSON.stringify({ keys: [{ ...keys.publicKey.export({ format: 'jwk' }), kid: 'k', use: 'sig', alg: 'ES256' }] });
    /** @type {import('quorate').IssuerOptions} */
    const settings = { audience: 'compat', jwks, ca: '', inCluster: false, clientId: '', clientSecret: '', scopes: [], groupsClaim: '', groupMap: [] };
    assert.equal((await issuers.create(namespace, url, settings)).url, url);
    assert.equal((await issuers.update(namespace, { maxLifetimeMs: 3_600_000 })).maxLifetimeMs, 3_600_000);
    assert.equal((await issuers.get(namespace)).hasClientSecret, false);
    assert.equal(await issuers.revealSecret(namespace), '');
    assert.deepEqual((await issuers.list()).map(({ name }) => name), [namespace]);
    assert.deepEqual((await issuers.test(namespace)).keys.map(({ id }) => id), ['k']);
  },
  async workloads() {
    const user = namespace;
    await auth.addUser(user, {});
    const rule = { issuer: namespace, claims: { sub: 'pod-*' } };
    assert.deepEqual((await auth.createRule('pods', rule, { user, replace: true, secrets: true })).rule, rule);
    const tested = await issuers.testJwt(namespace, jwt());
    assert.deepEqual([tested.error, tested.user, tested.rule, tested.claims.sub, tested.rules[0]?.unmet], ['', user, 'pods', 'pod-1', '']);
    const workload = connect({ endpoints, timeoutMs: 60_000, token: jwt() });
    const token = await workload.auth.exchangeJwt({ ttlMs: 60_000 }).finally(() => workload.close());
    assert.deepEqual([token.derived, token.expiring, token.permissions, token.secret !== ''], [true, false, [], true]);
    await issuers.delete(namespace);
    await assert.rejects(issuers.get(namespace), { reason: 'ISSUER_NOT_FOUND' });
    await auth.deleteUser(user);
  },
  async provenance() {
    await config.put(`${namespace}/app`, 'one', { commit });
    const document = await config.get(`${namespace}/app`);
    assert.deepEqual([document?.commit, document?.user, document?.rollbackTo, document?.limitingToken], [commit, undefined, undefined, undefined]);
    assert.ok((await cluster.identity()).timelineId);
  },
  async policies() {
    const name = `${namespace}/*`;
    const rules = { steps: [{ percent: 10 }], conditions: [], bakeMs: 60_000, requireRelease: true, requireSignal: false, protectInUse: true };
    assert.equal((await config.policies.put(name, rules))[0]?.pattern, '*');
    assert.equal((await config.policies.list(namespace))[0]?.bakeMs, 60_000);
    await assert.rejects(config.put(`${namespace}/app`, 'two'), { reason: 'RELEASE_REQUIRED' });
    assert.deepEqual(await config.policies.delete(name), []);
  },
  async rejection() {
    const { id } = await config.proposals.propose([{ name: `${namespace}/app`, put: 'two' }], { at: '+48h', commit });
    const { state, rejectedBy } = await config.proposals.reject(id, { author: 'bob', comment: 'not now' });
    assert.deepEqual([state, rejectedBy], ['WITHDRAWN', 'bob']);
  },
  async instances() {
    const ref = { namespace, service: 'pods', id: 'p1' };
    const instance = { ...ref, address: '127.0.0.1', port: 9, origin: { kind: 'kubernetes', name: 'eu', id: 'uid' } };
    const first = await registry.register(instance, { shared: true });
    const second = await registry.register(instance, { shared: true });
    await second.close();
    await registry.setWeight(ref, 7, { operator: 'ann' });
    const [listed] = await registry.listInstances(namespace, 'pods');
    assert.deepEqual([listed?.weight, listed?.weightOverride?.ownWeight, listed?.origin?.kind, listed?.neverPassed ?? false], [7, 100, 'kubernetes', false]);
    await registry.setWeight(ref, null);
    await first.setStatus('DOWN', { reason: 'maintenance' });
    await first.close();
  },
  async drains() {
    await registry.putService(namespace, 'slow', { minDrainMs: 600_000 });
    const registration = await registry.register({ namespace, service: 'slow', id: 's1', address: '127.0.0.1', port: 9 });
    const { remainingMs = 0, unconfirmed } = await registration.drain({ waitMs: 1 });
    assert.deepEqual([remainingMs > 0, unconfirmed], [true, undefined]);
    await registration.close();
  },
  async fetch() {
    const port = await freePort();
    const server = createServer((request, response) => response.end(request.url)).listen(port, '127.0.0.1');
    await once(server, 'listening');
    const registration = await registry.register({ namespace, service: 'web', id: 'w1', address: '127.0.0.1', port });
    const picker = new ServicePicker(registry, { namespace });
    /** @type {import('quorate').FetchOptions} */
    const options = { key: 'ann', attempts: 2, attemptMs: 60_000, scheme: 'http', method: 'GET' };
    try {
      assert.equal(await (await picker.fetch('web', '/hello', options)).text(), '/hello');
    } finally {
      await picker.close();
      await registration.close();
      server.close();
    }
  },
  async bots() {
    const created = await webhooks.create(namespace, 'http://127.0.0.1:1/bot', { format: 'dingtalk', botSecret: 'SECabcdefghijklmnop', namespaces: ['quiet'] });
    assert.ok(created);
    assert.equal((await webhooks.get(namespace)).hasBotSecret, true);
    await webhooks.delete(namespace);
  },
  async testing() {
    assert.equal(new Set(await freePorts(2)).size, 2);
    /** @type {import('quorate/testing').ClusterOptions} */
    const options = { members: 1, listeners: ['dns'], settings: { quota: '64MiB' } };
    const temporary = await startCluster(options);
    try {
      assert.deepEqual([temporary.endpoints, await temporary.leader()], [[temporary.members[0]?.client], 'n1']);
      assert.ok(temporary.pid('n1') && temporary.directory && temporary.members[0]?.dns);
      await until('the member has logged', () => temporary.output('n1') !== '');
      assert.equal(await temporary.killLeader(), 'n1');
      await temporary.exited();
      for (const method of [temporary.kill, temporary.restart, temporary[Symbol.asyncDispose]]) assert.equal(typeof method, 'function');
    } finally {
      await temporary.dispose();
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
await quorate.close();
console.log(`end ${failed}`);
