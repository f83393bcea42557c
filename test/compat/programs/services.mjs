// @ts-check
// Uses the client's API for locks, services and full names.
//   node services.mjs ENDPOINTS NAMESPACE PORT     one line a step: "ok NAME" or "FAIL NAME: WHY"
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { Client, credentials, Server, ServerCredentials } from '@grpc/grpc-js';
import { connect, ownAddress, QuorateError, ServicePicker } from 'quorate';
import { serverInterceptor } from 'quorate/grpc';

const [endpoints = '', namespace = '', sparePort = ''] = process.argv.slice(2);
const timeoutMs = 60_000;
const newClient = () => connect({ endpoints, timeoutMs });
const quorate = newClient();
const { auth, config, registry } = quorate;
const anything = /** @type {const} */ ({ '~standard': { version: 1, vendor: 'compat', validate: (/** @type {unknown} */ value) => ({ value }) } });
/** @type {import('quorate').ServiceOptions} */
const placed = { id: 'a', address: '127.0.0.1', port: Number(sparePort), zone: 'eu-1', version: 'v1', weight: 7, metadata: { lane: 'blue' }, graceMs: timeoutMs };

/** @param {string} reason */
const hasReason = (reason) => (/** @type {unknown} */ error) => error instanceof QuorateError && error.reason === reason;
/** @param {string} name */
const idsOf = async (name) => (await registry.listInstances(name)).map(({ id }) => id);
/** @param {Buffer} bytes */
const same = (bytes) => bytes;

/** @param {import('@grpc/grpc-js').ServerInterceptor} interceptor */
function echoServer(interceptor) {
  const server = new Server({ interceptors: [interceptor] });
  /** @type {import('@grpc/grpc-js').handleUnaryCall<Buffer, Buffer>} */
  const handler = ({ request }, done) => done(null, request);
  server.register('/compat.Echo/Echo', handler, same, same, 'unary');
  return server;
}

/** @param {string} address */
async function expectEcho(address) {
  const client = new Client(address, credentials.createInsecure(), { 'grpc.enable_http_proxy': 0 });
  const response = await new Promise((resolve, reject) =>
    client.makeUnaryRequest('/compat.Echo/Echo', same, same, Buffer.from('hello'), (error, bytes) => (error ? reject(error) : resolve(bytes))),
  ).finally(() => client.close());
  assert.equal(String(response), 'hello');
}

/** @type {Record<string, () => Promise<void>>} */
const steps = {
  async lock() {
    const name = `${namespace}/cron`;
    /** @type {import('quorate').LockOptions} */
    const options = { ttlMs: timeoutMs, timeoutMs };
    /** @type {import('quorate').Lock} */
    const first = await quorate.lock(name, options);
    assert.deepEqual([first.name, first.signal.aborted], [name, false]);
    await assert.rejects(quorate.lock(name, { timeoutMs: 0 }), hasReason('DEADLINE_EXCEEDED'));
    await assert.rejects(quorate.lock(name, { signal: AbortSignal.abort() }), hasReason('CANCELLED'));
    const waiting = quorate.lock(name, options);
    await first.release({ timeoutMs });
    const second = await waiting;
    assert.ok(first.signal.aborted && second.token > first.token);
    await second[Symbol.asyncDispose]();
    assert.ok(second.signal.aborted);
  },
  async httpService() {
    const name = `${namespace}/http`;
    /** @type {import('quorate').Service} */
    const service = await newClient().service(name, placed);
    assert.deepEqual([service.name, service.id, service.address, service.port], [name, 'a', '127.0.0.1', placed.port]);
    /** @type {import('quorate').ServeOptions} */
    const options = { timeoutMs };
    try {
      await service.serve(createServer((_, response) => response.end('hello')), options);
      assert.equal(service.registration?.state, 'registered');
      assert.deepEqual((await registry.listInstances(name)).map(({ zone, version, weight }) => [zone, version, weight]), [['eu-1', 'v1', 7]]);
      assert.equal(await (await fetch(`http://${service.listenAddress}/`)).text(), 'hello');
    } finally {
      await service.stop();
    }
    assert.deepEqual(await idsOf(name), []);
  },
  async grpcService() {
    const service = await newClient().service(`${namespace}/grpc`, placed);
    try {
      await service.serve(echoServer(service.interceptor), { credentials: ServerCredentials.createInsecure(), timeoutMs });
      assert.deepEqual(await idsOf(service.name), ['a']);
      await expectEcho(service.listenAddress);
    } finally {
      await service.stop();
    }
  },
  async frameworkService() {
    const service = await newClient().service(`${namespace}/framework`, placed);
    const server = createServer().listen(service.listenOptions);
    try {
      await once(server, 'listening');
      await service.start(server, { timeoutMs });
      assert.deepEqual(await idsOf(service.name), ['a']);
    } finally {
      await service.stop(() => once(server.close(), 'close'), { signal: AbortSignal.timeout(timeoutMs) });
    }
    assert.deepEqual([server.listening, await idsOf(service.name)], [false, []]);
  },
  async interceptor() {
    const server = echoServer(serverInterceptor(quorate));
    const port = await new Promise((resolve, reject) => server.bindAsync('127.0.0.1:0', ServerCredentials.createInsecure(), (error, bound) => (error ? reject(error) : resolve(bound))));
    await expectEcho(`127.0.0.1:${port}`).finally(() => server.forceShutdown());
  },
  async fullDocumentNames() {
    const name = `${namespace}/app`;
    await config.put(name, 'one');
    await config.put(`${name}/nested`, 'two');
    const binding = config.bind(name, anything);
    await binding.ready();
    assert.equal(binding.current, 'one');
    binding[Symbol.dispose]();
    const view = config.view(name);
    await view.ready();
    view[Symbol.dispose]();
    for (const [watched, keys] of /** @type {const} */ ([[name, ['app']], [`${name}/`, ['app/nested']], [namespace, ['app', 'app/nested']]]))
      for await (const event of config.watch(watched)) {
        assert.deepEqual(event.kind === 'snapshot' && event.items.map(({ key }) => key), keys);
        break;
      }
  },
  async fullServiceNames() {
    const name = `${namespace}/web`;
    const registration = await registry.register({ service: name, id: 'a', address: await ownAddress(endpoints), port: 80 }, { ttlMs: timeoutMs });
    await registry.putService(name, { policy: 'least_request' });
    assert.equal((await registry.getService(name)).policy, 'least_request');
    const view = registry.view(name);
    await view.ready();
    view[Symbol.dispose]();
    for await (const event of registry.watch(name)) {
      assert.deepEqual(event.kind === 'snapshot' && event.items.map(({ id }) => id), ['a']);
      break;
    }
    const picker = new ServicePicker(registry);
    const picked = await picker.pick(name).finally(() => picker.close());
    assert.equal(picked.authority, '127.0.0.1:80');
    /** @type {import('quorate').InstanceName} */
    const instance = `${name}/a`;
    await registry.setStatus(instance, 'DOWN');
    assert.deepEqual((await registry.listInstances(name)).map(({ status }) => status), ['DOWN']);
    await registration[Symbol.asyncDispose]();
  },
  async removedAccess() {
    const name = `${namespace}-removed`;
    await config.put(`${name}/app`, 'x');
    await auth.addRole(name, [`config read ${name}`]);
    assert.deepEqual((await config.removeNamespace(name, { dryRun: true, keepAccess: true })).access, []);
    /** @type {readonly import('quorate').RemovedAccess[]} */
    const access = (await config.removeNamespace(name, { dryRun: true })).access;
    assert.deepEqual(access.map((each) => [each.kind, each.name]), [['grant', name]]);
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
