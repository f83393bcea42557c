/** Tests Prometheus service discovery from the catalog (`consul_sd_configs`). */
import { once } from 'node:events';
import { createServer, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { afterAll, afterEach, beforeAll, describe, test } from 'vitest';
import { freePort } from '../../../support/ports.js';
import { until } from '../../../support/until.js';
import { isMissing, ToolFixture, tool } from './fixture.js';

interface Targets {
  readonly data: {
    readonly activeTargets: readonly { readonly labels: Readonly<Record<string, string>>; readonly health: string }[];
  };
}

describe.skipIf(isMissing('prometheus'))('Prometheus', () => {
  let stage: ToolFixture;
  let prometheusPort: number;
  const servers: Server[] = [];

  beforeAll(async () => {
    stage = await ToolFixture.start();
    prometheusPort = await freePort();
    const file = await stage.write(
      'prometheus.yml',
      `scrape_configs:
  - job_name: services
    scrape_interval: 1s
    consul_sd_configs:
      - server: ${stage.address}
        refresh_interval: 1s
    relabel_configs:
      - { source_labels: [__meta_consul_health], regex: passing, action: keep }
      - { source_labels: [__meta_consul_tags], regex: ".*,metrics,.*", action: keep }
      - { source_labels: [__meta_consul_service_id], target_label: id }
`,
    );
    const data = `--storage.tsdb.path=${stage.directory}/prometheus`;
    stage.programs.start(tool('prometheus'), [
      `--config.file=${file}`,
      data,
      `--web.listen-address=127.0.0.1:${prometheusPort}`,
    ]);
  });
  afterEach((context) => stage.programs.report(context));
  afterAll(async () => {
    await stage?.stop();
    for (const server of servers) server.close();
  });

  /** Starts and registers a service that exposes metrics. */
  const serve = async (id: string, tags = ['metrics']): Promise<void> => {
    const server = createServer((_request, response) => {
      response.setHeader('content-type', 'text/plain').end('up_and_running 1\n');
    }).listen(0, '127.0.0.1');
    servers.push(server);
    await once(server, 'listening');
    await stage.register({ name: 'web', id, port: (server.address() as AddressInfo).port, tags });
  };

  const untilScraped = (...ids: string[]): Promise<unknown> =>
    until(`Prometheus scrapes ${ids.join(' and ')}`, async () => {
      const response = await fetch(`http://127.0.0.1:${prometheusPort}/api/v1/targets?state=active`).catch(
        () => undefined,
      );
      if (!response?.ok) return false;
      const { data } = (await response.json()) as Targets;
      const found = data.activeTargets.map(({ labels, health }) => `${labels.id} ${health}`).sort();
      return found.join() === ids.map((id) => `${id} up`).join();
    });

  test('scrapes registered, tagged and passing services, even after a leader failure', async () => {
    await serve('web-1');
    await serve('other', ['internal']);
    await untilScraped('web-1');
    await serve('web-2');
    await untilScraped('web-1', 'web-2');
    await stage.report('web-1', 'fail');
    await untilScraped('web-2');
    await stage.loseLeader();
    await stage.report('web-1', 'pass');
    await untilScraped('web-1', 'web-2');
    await stage.call('PUT', 'agent/service/deregister/web-2');
    await untilScraped('web-1');
  });
});
