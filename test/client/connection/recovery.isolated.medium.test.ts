/** A whole client, in virtual time, whose connections are slow to open or are silently lost. */
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { Connection } from '../../../src/client/connection/connection.js';
import { QuorateClient } from '../../../src/client/quorate-client.js';
import { clusterService, configService } from '../../../src/wire/proto/gen/quorate.js';
import { Link } from '../../chaos/link.js';
import { FaultyHost, pass } from '../../support/faulty-host.js';
import { freePort } from '../../support/ports.js';
import { freezeTime } from '../../support/virtual-time.js';
import { FakeCluster } from '../fake-server.js';
import { transports } from './http2-server.js';

const portOf = (address: string) => Number(address.split(':')[1]);

describe.each(transports)('with %s', (_name, transport) => {
  async function fakeCluster(size: number): Promise<FakeCluster> {
    const cluster = await FakeCluster.start(size);
    onTestFinished(() => cluster.stop());
    return cluster;
  }

  function connect(endpoints: string[]): QuorateClient {
    const client = new QuorateClient(new Connection({ endpoints, consumer: false, random: () => 0 }, transport));
    onTestFinished(() => client.close());
    return client;
  }

  it.each(['loses its first attempt', 'finds the first member down'])('a snapshot that %s succeeds', async (fault) => {
    const member = (await fakeCluster(1)).member(0);
    member.onStream(clusterService.snapshot, (_, stream) => stream.send({ sha256: 'abc' }));
    const down = fault.endsWith('down') ? [`127.0.0.1:${await freePort()}`] : [];
    freezeTime();
    const host = await FaultyHost.start(portOf(member.address));
    host.state = 'dropping';
    let outcome: unknown;
    const note = (found: unknown) => (outcome = found);
    connect([...down, `127.0.0.1:${host.port}`])
      .cluster.snapshot()
      .next()
      .then(note, note);
    await pass(1_500);
    host.state = 'up';
    await pass(3_000, () => outcome !== undefined);
    expect(outcome).toEqual({ done: true, value: 'abc' });
  });

  it.each([
    ['at once', false],
    ['after a message that was waiting', true],
  ])(
    'a watch is current within 10 s if a NAT has lost every connection of a frozen program: silent %s',
    async (_, isLate) => {
      const cluster = await fakeCluster(3);
      const sends: (() => void)[] = [];
      let revision = 5;
      for (const member of cluster.members) {
        member.onUnary(clusterService.status, (_, call) => call.respond({}));
        member.onStream(configService.watch, (_, stream) => {
          stream.send({ header: { revision }, snapshot: {} });
          sends.push(() => stream.send({ header: { revision }, progress: {} }));
        });
      }
      const links = cluster.members.map(({ address }) => new Link(portOf(address)));
      onTestFinished(() => {
        for (const link of links) link.close();
      });
      const endpoints = await Promise.all(links.map(async (link) => `127.0.0.1:${await link.open()}`));
      freezeTime();
      const client = connect(endpoints);
      const view = client.config.view({ namespace: 'prod' });
      const connected = Promise.all([
        view.ready(),
        ...endpoints.map((endpoint) => client.cluster.status({ endpoint })),
      ]);
      let isConnected = false;
      void connected.then(() => (isConnected = true));
      await pass(2_000, () => isConnected);
      for (let ms = 0; ms < 20_000; ms += 4_000) {
        sends[0]?.();
        await pass(4_000);
      }
      // An idle client has sent nothing else, and has kept its connections.
      expect([sends.length, ...links.map(({ accepted }) => accepted)]).toEqual([1, 1, 1, 1]);

      if (isLate) {
        sends[0]?.();
        await pass(250);
      }
      for (const link of links) link.forget();
      revision = 6;
      if (!isLate) {
        // Timers do not run while a process is frozen, but its clock does.
        const now = performance.now.bind(performance);
        const clock = vi.spyOn(performance, 'now').mockImplementation(() => now() + 20_000);
        onTestFinished(() => clock.mockRestore());
      }
      expect(await pass(10_000, () => view.revision === 6)).toBe(true);
    },
  );
});
