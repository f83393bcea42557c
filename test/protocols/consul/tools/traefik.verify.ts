/** Tests Traefik, which discovers backends in the catalog and reads routing rules from service tags. */
import { once } from 'node:events';
import { createServer, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { afterAll, afterEach, beforeAll, describe, test } from 'vitest';
import { freePort } from '../../../support/ports.js';
import { until } from '../../../support/until.js';
import { isMissing, ToolFixture, tool } from './fixture.js';

describe.skipIf(isMissing('traefik'))('Traefik', () => {
  let stage: ToolFixture;
  let entry: number;
  const servers: Server[] = [];

  beforeAll(async () => {
    stage = await ToolFixture.start();
    entry = await freePort();
    const [catalog, quiet] = ['--providers.consulcatalog', '--global'];
    stage.programs.start(tool('traefik'), [
      `--entrypoints.web.address=127.0.0.1:${entry}`,
      `${catalog}.endpoint.address=${stage.address}`,
      ...[`${catalog}.watch=true`, `${catalog}.exposedbydefault=false`],
      // Keeps Traefik from contacting the internet.
      ...[`${quiet}.checknewversion=false`, `${quiet}.sendanonymoususage=false`],
    ]);
  });
  afterEach((context) => stage.programs.report(context));
  afterAll(async () => {
    await stage?.stop();
    for (const server of servers) server.close();
  });

  /** Starts and registers a service that responds with its ID. */
  const serve = async (id: string, tags: readonly string[]): Promise<void> => {
    const server = createServer((_request, response) => response.end(id)).listen(0, '127.0.0.1');
    servers.push(server);
    await once(server, 'listening');
    await stage.register({ name: 'web', id, port: (server.address() as AddressInfo).port, tags });
  };

  const answers = (...ids: string[]): Promise<unknown> =>
    until(`${ids.join(' and ')} get the requests`, async () => {
      const found = new Set<string>();
      for (let i = 0; i < 6; i++) {
        const response = await fetch(`http://127.0.0.1:${entry}/shop`).catch(() => undefined);
        if (!response?.ok) return false;
        found.add(await response.text());
      }
      return [...found].sort().join() === ids.join();
    });

  test('routes requests to registered and passing services, even after a leader failure', async () => {
    const tags = ['traefik.enable=true', 'traefik.http.routers.shop.rule=PathPrefix(`/shop`)'];
    await serve('web-1', tags);
    await answers('web-1');
    await serve('web-2', tags);
    await answers('web-1', 'web-2');
    await stage.report('web-1', 'fail');
    await answers('web-2');
    await stage.loseLeader();
    await stage.report('web-1', 'pass');
    await answers('web-1', 'web-2');
    await stage.call('PUT', 'agent/service/deregister/web-2');
    await answers('web-1');
  });
});
