/** The driver of the `nacos` package. ../driver.ts describes its input and output. */
import { Console } from 'node:console';
import { createInterface } from 'node:readline';

// By default, the configuration client sends its requests through whichever process listens on port 7777.
process.env.NODE_CLUSTER_CLIENT_PORT = '0';
const { default: nacos } = await import('nacos');

const { SERVERS: servers, APP: appName, USERNAME: username, PASSWORD: password } = process.env;
const logger = new Console(process.stderr);
const config = new nacos.NacosConfigClient({ serverAddr: servers, appName, username, password });
const naming = new nacos.NacosNamingClient({ serverList: servers, appName, username, password, logger });
for (const client of [config, naming]) client.on('error', (error) => logger.error(error.message));
await naming.ready();

const emit = (message) => console.log(`> ${JSON.stringify(message)}`);
const instance = ({ port, persistent }) => ({
  ip: '127.0.0.1',
  port,
  weight: 2.5,
  ephemeral: !persistent,
  metadata: { app: appName },
});

const commands = {
  get: async ({ name, group }) => (await config.getConfig(name, group)) ?? '',
  publish: ({ name, group, content }) => config.publishSingle(name, group, content),
  remove: ({ name, group }) => config.remove(name, group),
  listen({ name, group }) {
    config.subscribe({ dataId: name, group }, (content) => emit({ document: name, content: content ?? '' }));
  },
  register: (command) => naming.registerInstance(command.name, instance(command), command.group),
  deregister: (command) => naming.deregisterInstance(command.name, instance(command), command.group),
  instances: ({ name, group }) => naming.getAllInstances(name, group, '', false),
  subscribe({ name, group }) {
    naming.subscribe({ serviceName: name, groupName: group }, (hosts) => emit({ service: name, hosts }));
  },
};

for await (const line of createInterface(process.stdin)) {
  const command = JSON.parse(line);
  try {
    emit({ result: (await commands[command.op](command)) ?? true });
  } catch (error) {
    emit({ error: error.message });
  }
}
process.exit();
