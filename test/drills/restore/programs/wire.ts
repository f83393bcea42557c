/** Programs that send the requests of each protocol's usual client, through the tests' own minimal clients. */
import { hash } from 'node:crypto';
import { setTimeout as pause } from 'node:timers/promises';
import { NacosClient, nacosHttp } from '../../../protocols/nacos/client.js';
import { AdsClient, addressesIn } from '../../../protocols/xds/ads-client.js';
import { Client as ZooKeeper } from '../../../protocols/zookeeper/client.js';
import { authorization, forever, hold, holdDocument, holdPorts, runOneOf, settings } from './settings.js';

const { user, password } = settings;

async function get(url: string, headers = {}): Promise<Response> {
  const response = await fetch(`http://${url}`, { headers: { authorization, ...headers } });
  if (response.status !== 200 && response.status !== 304) throw new Error(await response.text());
  return response;
}

/** Runs `refresh` on each new connection, and again whenever the member pushes. */
function followNacos(
  refresh: (request: (type: string, fields: object) => Promise<Record<string, unknown>>) => Promise<void>,
) {
  return forever(async ({ nacos = '' }) => {
    const { accessToken } = (await nacosHttp(nacos, 'POST', 'v1/auth/login', { username: user, password })).json();
    const client = await NacosClient.connect(nacos, { accessToken });
    const request = async (type: string, fields: object) => {
      const { body } = await client.request(type, fields);
      if (body.resultCode !== 200) throw new Error(JSON.stringify(body));
      return body;
    };
    client.onPush = () => void refresh(request).catch(() => client.cut());
    await refresh(request).catch(() => client.cut());
    await client.closed();
    await pause(500);
  });
}

await runOneOf({
  http() {
    let etag = '';
    return forever(async ({ client }) => {
      const url = `${client}/api/v1/config/default/app/application.properties?consumer=poller&wait=30s`;
      const response = await get(url, { 'if-none-match': etag });
      if (response.status === 304) return;
      holdDocument(await response.text());
      etag = response.headers.get('etag') ?? '';
    });
  },
  apollo() {
    let [notificationId, releaseKey] = [-1, ''];
    return forever(async ({ client }) => {
      const notifications = JSON.stringify([{ namespaceName: 'application', notificationId }]);
      const query = new URLSearchParams({ appId: 'app', cluster: 'default', notifications });
      const polled = await get(`${client}/apollo/default/notifications/v2?${query}`);
      if (polled.status === 304) return;
      const read = await get(`${client}/apollo/default/configs/app/default/application?releaseKey=${releaseKey}`);
      [{ notificationId }] = JSON.parse(await polled.text());
      if (read.status === 304) return;
      const body = JSON.parse(await read.text());
      releaseKey = body.releaseKey;
      hold(body.configurations.mode);
    });
  },
  'nacos config'() {
    const name = { dataId: 'application.properties', group: 'app', tenant: '' };
    let md5 = '';
    return followNacos(async (request) => {
      for (;;) {
        const listen = { listen: true, configListenContexts: [{ ...name, md5 }] };
        if (!((await request('ConfigBatchListenRequest', listen)).changedConfigs as unknown[]).length) return;
        const content = String((await request('ConfigQueryRequest', name)).content);
        md5 = hash('md5', content);
        holdDocument(content);
      }
    });
  },
  'nacos naming': () =>
    followNacos(async (request) => {
      const name = { namespace: 'public', groupName: 'DEFAULT_GROUP', serviceName: 'web', clusters: '' };
      const { serviceInfo } = await request('SubscribeServiceRequest', { ...name, subscribe: true });
      holdPorts((serviceInfo as { hosts: { port: number }[] }).hosts.map(({ port }) => port));
    }),
  /** Reads only in a new session and after an event. A session that survives just sets its watch again. */
  zookeeper() {
    let last: ZooKeeper | undefined;
    return forever(async ({ client: address }) => {
      const client = await (last ? last.moveTo(address) : ZooKeeper.open(address, { timeoutMs: 60_000 }));
      const [isNew, zxid] = [last === undefined, client.zxid];
      last = client.terms.timeoutMs === 0 ? undefined : client;
      if (!last) return;
      client.wire.keepAlive(client.terms.timeoutMs);
      const read = async () => hold((await client.must('getData', '/mode', { watch: true })).data ?? 'none');
      client.wire.onEvent = () => void read().catch(() => {});
      await client.must('auth', '', { scheme: 'digest', data: `${user}:${password}` });
      await (isNew ? read() : client.must('setWatches', '', { since: zxid, lists: [['/mode'], [], []] }));
      await client.closed;
    });
  },
  xds: () =>
    forever(async ({ xds = '' }) => {
      const ads = new AdsClient(xds, { authorization }).request('endpoints', 'web.default');
      try {
        for (;;) holdPorts(addressesIn(await ads.accept()).map((address) => address.split(':')[1]));
      } finally {
        ads.close();
      }
    }),
});
