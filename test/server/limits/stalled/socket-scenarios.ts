/** Scenarios for server-sent events, complete HTTP responses, and connections whose socket is not read. */
import { setTimeout as sleep } from 'node:timers/promises';
import { vi } from 'vitest';
import { present } from '../../../../src/base/assert.js';
import { limits } from '../../../../src/base/limits.js';
import { FrameType, maxWindow, preface, Setting } from '../../../../src/net/grpc/frames.js';
import { GrpcServer } from '../../../../src/net/grpc/server.js';
import { keyService } from '../../../../src/wire/proto/gen/quorate.js';
import { document, publish } from '../../../core/machine/builders.js';
import { frame, request, settings, word } from '../../../net/grpc/raw-client.js';
import { Client } from '../../../protocols/zookeeper/client.js';
import { register } from '../../../support/registered.js';
import { until } from '../../../support/until.js';
import { head, KiB, MiB } from '../fixture.js';
import { pausedSocket, type StalledClient } from './clients.js';
import { idle, largeValue, largeValues, type Member, repeat } from './member.js';
import type { Scenario } from './scenario.js';

const events: Scenario = {
  stream: 'GET /events',
  what: 'changes keep coming',
  async stall({ port, replica, api }) {
    const client = pausedSocket(port, head('GET /api/v1/events'));
    await until('the stream is open', () => api.server.calls.budgets.calls.bytes > 0);
    const comment = 'c'.repeat(16 * KiB);
    // The feed sends an event of about 1 MiB every 250 ms.
    await repeat(12, () => {
      for (let n = 0; n < 64; n++)
        replica.apply({ ...publish([document(`prod/d${n}`, `${replica.machine.revision}`)]), comment });
      return sleep(250);
    });
    return client;
  },
};

function pipelined(stream: string, text: string): Scenario {
  return {
    stream,
    what: `the client pipelines ${text.slice(0, text.indexOf(' HTTP/'))}`,
    async stall({ port, put, replica }) {
      put('k');
      replica.apply(
        publish([
          { ...document('prod/d', ''), content: { value: largeValue, contentType: 'text/plain', sha256: 'sha' } },
        ]),
      );
      return pausedSocket(port, text.repeat(largeValues));
    },
  };
}

const rangeBody = JSON.stringify({ key: btoa('k') });

const sharedBody: Scenario = {
  stream: 'src/server/http/http-call.ts',
  what: 'the response shares its body with one that has ended',
  maxBytes: 16 * MiB,
  async stall({ port, replica, chargedBytes }) {
    const metadata = { note: '.'.repeat(limits.metadataBytes - KiB) };
    for (let n = 0; n < 600; n++) register(replica, { namespace: 'default', id: `i${n}`, metadata });
    const list = head('GET /eureka/apps', 'accept: application/json');
    const first = pausedSocket(port, list);
    await until('the first response is unread', () => chargedBytes() > 0);
    const second = pausedSocket(port, list);
    await idle();
    first.close();
    return second;
  },
};

/** All connections write from shared blocks of memory, which a few unsent bytes must not keep alive. */
const grpcSocket: Scenario = {
  stream: 'src/net/grpc/output.ts',
  what: 'a few small messages wait while other connections are busy',
  async stall(member) {
    const accept = vi.spyOn(GrpcServer.prototype, 'accept');
    const watch = (key: string) =>
      pausedSocket(
        member.port,
        preface,
        settings([Setting.INITIAL_WINDOW_SIZE, maxWindow]),
        frame(FrameType.WINDOW_UPDATE, 0, 0, word(2 ** 30)),
        request(1, keyService.watch.path, keyService.watch.request.encode({ key: Buffer.from(key) })),
      );
    const client = watch('k');
    await member.watching();
    const [socket] = present(accept.mock.calls[0], 'the connection was accepted');
    const busy = watch('busy');
    busy.requests.resume();
    await member.watching(2);
    await until('the kernel takes no more', async () => {
      while (socket.writableLength === 0) await repeat(1, () => member.put('k', largeValue.subarray(0, 32 * KiB)));
      await idle();
      return socket.writableLength > 0;
    });
    await repeat(60, () => {
      member.put('k', Buffer.of(1));
      for (let n = 0; n < 64; n++) member.put('busy', largeValue.subarray(0, 4_000));
      return sleep(1);
    });
    await idle();
    busy.close();
    await repeat(4, () => member.put('k'));
    return client;
  },
};

async function zooKeeperSession({ port }: Member): Promise<Client & StalledClient> {
  const client = await Client.open(`127.0.0.1:${port}`, { timeoutMs: limits.zookeeperMaxTimeoutMs });
  const { socket } = client.wire;
  return Object.assign(client, { isOpen: () => !socket.destroyed, close: () => socket.destroy() });
}

const zooKeeper: Scenario[] = [
  {
    stream: 'src/protocols/zookeeper/connection.ts',
    what: 'the client keeps sending',
    async stall(member) {
      const client = await zooKeeperSession(member);
      member.put('/k');
      client.wire.socket.pause();
      for (let n = 0; n < largeValues; n++) client.request('getData', '/k').catch(() => {});
      return client;
    },
  },
  {
    stream: 'src/protocols/zookeeper/connection.ts',
    what: 'small events keep coming',
    async stall(member) {
      const client = await zooKeeperSession(member);
      await client.must('addWatch', '/', { mode: 1 });
      client.wire.socket.pause();
      const long = '/'.padEnd(limits.znodePathBytes, 'a');
      await until('the kernel takes no more', async () => {
        while (member.chargedBytes() === 0) await repeat(1, () => member.put(long, Buffer.of()));
        await idle();
        return member.chargedBytes() > 0;
      });
      await repeat(30_000, () => member.put('/k', Buffer.of()));
      return client;
    },
  },
];

export const socketScenarios: readonly Scenario[] = [
  events,
  pipelined('src/server/http/http-call.ts', head('GET /v1/kv/k?raw')),
  pipelined(
    'src/server/http/responses.ts',
    head('POST /v3/kv/range', `content-length: ${rangeBody.length}`) + rangeBody,
  ),
  pipelined('src/protocols/quorate/http/json-transport.ts', head('GET /api/v1/documents/prod/d')),
  sharedBody,
  grpcSocket,
  ...zooKeeper,
];
