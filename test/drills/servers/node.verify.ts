/**
 * Races in the TypeScript guide's servers that the drill's traffic rarely hits. During PM2's reload the shared instance
 * stays UP, so a worker receives requests until the moment it closes.
 */
import { once } from 'node:events';
import { Agent, get } from 'node:http';
import { connect } from 'node:net';
import { text } from 'node:stream/consumers';
import { expect, it, onTestFinished } from 'vitest';
import { until } from '../../../src/testing/index.js';
import { TestCluster } from '../../support/cluster.js';
import { deployForTest, waitMs } from './deployment.js';
import { GreeterChannel } from './greeter-channel.js';
import { type NodeServer, plainRecipe, pm2Recipe } from './recipes/node.js';

async function deploy(server: NodeServer, recipeOf = plainRecipe) {
  const cluster = await TestCluster.start({ members: 1 });
  onTestFinished(() => cluster.stop());
  return deployForTest(cluster, recipeOf(cluster.directory, server), 'app');
}

const httpServers = ['node:http', 'Fastify'] as const;

it.for(httpServers)('%s serves a request on a connection that it accepted just before it closed', async (server) => {
  const { deployment, place } = await deploy(server);
  const socket = connect(place.port, '127.0.0.1');
  onTestFinished(() => void socket.destroy());
  await once(socket, 'connect');
  // Connections are accepted in order, so this response proves that the server has the one above.
  await deployment.get(place, '');
  const stopped = deployment.terminate(place);
  const isRefused = () =>
    deployment.get(place, '').then(
      () => false,
      ({ code }) => code === 'ECONNREFUSED',
    );
  await until('it has stopped listening', isRefused, waitMs, 50);
  socket.write('GET / HTTP/1.1\r\nHost: app\r\n\r\n');
  const [response] = await Promise.all([text(socket), stopped]);
  expect(response).toMatch(/^HTTP\/1.1 200 .*\r\n\r\nstable from /s);
});

// Closing it without notice would reset a request that is on its way.
it.for(httpServers)(
  '%s tells a caller to stop reusing a connection before it closes that connection',
  async (server) => {
    const { deployment, place } = await deploy(server);
    const agent = new Agent({ keepAlive: true });
    onTestFinished(() => agent.destroy());
    const send = async () => {
      const [response] = await once(get({ host: '127.0.0.1', port: place.port, agent }), 'response');
      await text(response);
      return `${response.statusCode} ${response.headers.connection}`;
    };
    expect(await send()).toBe('200 keep-alive');
    const stopped = deployment.terminate(place);
    const sendUntilLast = async () => {
      const outcome = await send().catch(({ code }) => code);
      return outcome !== '200 keep-alive' && outcome;
    };
    const [last] = await Promise.all([until('the connection has ended', sendUntilLast, waitMs, 100), stopped]);
    expect(last).toBe('200 close');
  },
);

it.for(['node:http', 'grpc-js'] as const)(
  '%s fails no request of a busy caller while PM2 reloads it',
  async (server) => {
    const { deployment, place } = await deploy(server, pm2Recipe);
    const channel = new GreeterChannel(`127.0.0.1:${place.port}`);
    const agent = new Agent({ keepAlive: true });
    onTestFinished(() => {
      channel.close();
      agent.destroy();
    });
    const send = async () => {
      if (server === 'grpc-js') return channel.greet('');
      const [response] = await once(get({ host: '127.0.0.1', port: place.port, agent }), 'response');
      return text(response);
    };
    let isOver = false;
    const callers = Array.from({ length: 8 }, async () => {
      while (!isOver) await deployment.count(send);
    });
    try {
      for (let round = 0; round < 3; round++)
        await deployment.redeploy(place, deployment.recipe.redeployments?.[0] ?? '');
    } finally {
      isOver = true;
    }
    await Promise.all(callers);
    console.log(`${server}: ${deployment.requests.sent} requests`);
    expect(deployment.requests.failures).toEqual([]);
  },
);
