/** Keeps one gRPC connection for configuration and one for naming, as Java's SDK does. */
import { hash } from 'node:crypto';
import { setTimeout as pause } from 'node:timers/promises';
import { NacosClient, nacosHttp } from '../../../protocols/nacos/client.js';
import { load, serve, settings } from './app.js';

const { members, service, address, port, user, token } = settings;
const name = { dataId: 'application.properties', group: service, tenant: '' };
let md5 = '';

/** Runs `start` on each new connection. */
async function stayConnected(start: (client: NacosClient) => Promise<unknown>): Promise<never> {
  for (let attempt = port; ; await pause(500)) {
    const server = members[attempt++ % members.length]?.nacos ?? '';
    let client: NacosClient | undefined;
    try {
      const { accessToken } = (
        await nacosHttp(server, 'POST', 'v1/auth/login', { username: user, password: token })
      ).json();
      client = await NacosClient.connect(server, { clientIp: address, labels: { AppName: service }, accessToken });
      await start(client);
      await client.closed();
    } catch (error) {
      console.error(error);
      client?.cut();
    }
  }
}

async function request(client: NacosClient, type: string, fields: object) {
  for (; ; await pause(500)) {
    const { body } = await client.request(type, fields);
    if (body.resultCode === 200) return body;
    console.error(body);
  }
}

async function listen(client: NacosClient): Promise<void> {
  for (;;) {
    const { changedConfigs } = await request(client, 'ConfigBatchListenRequest', {
      listen: true,
      configListenContexts: [{ ...name, md5 }],
    });
    if (!(changedConfigs as unknown[]).length) return;
    const content = String((await request(client, 'ConfigQueryRequest', name)).content);
    md5 = hash('md5', content);
    load(content);
  }
}

void stayConnected((client) => {
  client.onPush = () => void listen(client).catch(() => client.cut());
  return listen(client);
});

await serve({
  async register() {
    let naming: NacosClient;
    const instance = { ip: address, port, weight: 1, healthy: true, enabled: true, ephemeral: true };
    const send = (type: string) =>
      request(naming, 'InstanceRequest', {
        namespace: 'public',
        groupName: 'DEFAULT_GROUP',
        serviceName: service,
        type,
        instance,
      });
    void stayConnected((client) => {
      naming = client;
      return send('registerInstance');
    });
    return { leave: () => send('deregisterInstance') };
  },
});
