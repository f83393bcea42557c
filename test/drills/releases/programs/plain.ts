/** A program that uses only HTTP and files, with the requests that each protocol's usual client sends. */
import { readFile } from 'node:fs/promises';
import { setTimeout as pause } from 'node:timers/promises';
import { key, load, type Registered, serve, settings } from './app.js';
import { call } from './call.js';

const { service, id, address, port } = settings;
const document = `/api/v1/config/default/${key}?${new URLSearchParams({ consumer: JSON.stringify(settings.identity) })}`;
let isLeaving = false;

const readers: Record<string, () => Promise<void>> = {
  async http() {
    for (let [etag, rejected] = ['', '']; !isLeaving; ) {
      const { status, headers, body } = await call('GET', `${document}&wait=30s${rejected}`, {
        headers: { 'if-none-match': etag },
      });
      if (status !== 200) continue;
      [etag, rejected] = [headers.etag ?? '', ''];
      try {
        load(body);
      } catch {
        rejected = '&rejected=invalid';
      }
    }
  },
  async files() {
    for (; ; await pause(500))
      await readFile(`${settings.syncDirectory}/application.properties`, 'utf8').then(load, () => {});
  },
  async consul() {
    for (let index = '0'; ; ) {
      const { headers, body } = await call('GET', `/v1/kv/config/${key}?raw&index=${index}&wait=55s`);
      index = String(headers['x-consul-index']);
      load(body);
    }
  },
  apollo: () => followApollo(address, `&ip=${address}`),
  /** All programs share one outside address, and send their own only when they read. */
  'apollo-nat': () => followApollo('127.0.0.2', ''),
};

async function followApollo(localAddress: string, ip: string): Promise<void> {
  const get = (path: string) => call('GET', `/apollo/default/${path}`, { localAddress });
  const read = async () =>
    load(JSON.parse((await get(`configs/${service}/default/application?ip=${address}`)).body).configurations.mode);
  await read();
  for (let notificationId = -1; ; ) {
    const notifications = encodeURIComponent(JSON.stringify([{ namespaceName: 'application', notificationId }]));
    const { status, body } = await get(
      `notifications/v2?appId=${service}&cluster=default&notifications=${notifications}${ip}`,
    );
    if (status !== 200) continue;
    [{ notificationId }] = JSON.parse(body);
    await read();
  }
}

const registrars: Record<string, () => Promise<Registered>> = {
  async http() {
    const path = `/api/v1/services/default/${service}/instances/${id}`;
    const { lease } = JSON.parse((await call('PUT', path, { body: { address, port } })).body);
    setInterval(() => call('POST', `${path}/renew`, { body: { lease } }), 3_000);
    return {
      reportDown: () => call('PUT', `${path}/status`, { body: { lease, status: 'DOWN' } }),
      async leave() {
        await call('POST', `${path}/drain`, { body: { lease } });
        await call('DELETE', path, { body: { lease } });
      },
    };
  },
  async consul() {
    const Check = { HTTP: `http://${address}:${port}/health`, Interval: '2s', Timeout: '4s' };
    await call('PUT', '/v1/agent/service/register', {
      body: { ID: id, Name: service, Address: address, Port: port, Check },
    });
    return { leave: () => call('PUT', `/v1/agent/service/deregister/${id}`) };
  },
  async eureka() {
    const path = `/eureka/apps/${service}`;
    const instance = {
      instanceId: id,
      app: service,
      hostName: address,
      ipAddr: address,
      port: { $: port, '@enabled': true },
      dataCenterInfo: { name: 'MyOwn' },
    };
    const register = (status: string) =>
      call('POST', path, { body: { instance: { ...instance, status, lastDirtyTimestamp: Date.now() } } });
    await register('UP');
    setInterval(() => call('PUT', `${path}/${id}`), 30_000);
    return {
      reportDown: () => register('DOWN'),
      /** Spring Cloud Netflix reports DOWN, and cancels 3 s later. */
      async leave() {
        await register('DOWN');
        await pause(3_000);
        await call('DELETE', `${path}/${id}`);
      },
    };
  },
};

async function stopReading(): Promise<void> {
  isLeaving = true;
  if (settings.reads === 'http') await call('GET', `${document}&leaving=true`);
}

void readers[settings.reads]?.();
await serve({ register: registrars[settings.registers] ?? (async () => ({ leave: async () => {} })), stopReading });
