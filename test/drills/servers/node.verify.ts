/**
 * Races in the TypeScript guide's server that the drill's traffic rarely hits. During PM2's reload the shared instance
 * stays UP, so a worker receives requests until the moment it closes.
 */
import { once } from 'node:events';
import { Agent, get } from 'node:http';
import { connect } from 'node:net';
import { text } from 'node:stream/consumers';
import { expect, it, onTestFinished } from 'vitest';
import { present } from '../../../src/base/assert.js';
import { until } from '../../../src/testing/index.js';
import { TestCluster } from '../../support/cluster.js';
import { deployForTest, waitMs } from './deployment.js';
import { nodeRecipes } from './recipes/node.js';

async function deploy() {
  const cluster = await TestCluster.start({ members: 1 });
  onTestFinished(() => cluster.stop());
  const recipe = present(
    nodeRecipes(cluster.directory).find(({ isProcess1 }) => isProcess1),
    'the recipe without PM2',
  );
  return deployForTest(cluster, recipe, 'app');
}

it('Fastify serves a request on a connection that it accepted just before it closed', async () => {
  const { deployment, place } = await deploy();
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
it('Fastify tells a caller to stop reusing a connection before it closes that connection', async () => {
  const { deployment, place } = await deploy();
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
});
