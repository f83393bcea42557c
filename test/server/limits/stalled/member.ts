/** An in-process member that serves every protocol, and the ways in which scenarios keep it busy. */
import { setImmediate as nextTurn, setTimeout as sleep } from 'node:timers/promises';
import { present } from '../../../../src/base/assert.js';
import { parseAddress } from '../../../../src/base/settings/address.js';
import { nacosGrpcAddress } from '../../../../src/base/settings/nacos-ports.js';
import { put } from '../../../core/machine/builders.js';
import { startMember as startWithNacos } from '../../../protocols/nacos/member.js';
import { freePort } from '../../../support/ports.js';
import { until } from '../../../support/until.js';
import { KiB, MiB } from '../fixture.js';
import type { StalledStream } from './clients.js';

/** Far more than the kernel's socket buffers and a stream's bound together. */
export const offeredBytes = 24 * MiB;
export const largeValue = Buffer.alloc(256 * KiB, 'v');
export const largeValues = offeredBytes / largeValue.length;

export async function startMember() {
  const xdsPort = await freePort();
  const xds = `127.0.0.1:${xdsPort}`;
  const { api, replica, address } = await startWithNacos({
    xds: { address: xds, bound: xds, advertised: undefined, tls: undefined },
    enabled: { apollo: true },
    // Eviction would hide a stream that has no bound of its own.
    limits: { responseBufferBytes: 1024 * MiB },
  });
  const { budgets } = api.server.calls;
  return {
    api,
    replica,
    budgets,
    port: api.server.port,
    xdsPort,
    nacosPort: nacosGrpcAddress(present(parseAddress(address), 'the address is valid')).port,
    /** The unread output that counts toward `limits.responseBuffers`. */
    chargedBytes: () => budgets.streams.bytes + budgets.responses.bytes,
    put: (key: string, value: Uint8Array = largeValue) => void replica.apply(put(key, '', { value })),
    watching: (watches = 1) => until('the client is watching', () => replica.hub.size >= watches),
  };
}

export type Member = Awaited<ReturnType<typeof startMember>>;

/** Runs each step in its own event loop turn, so that the member sends its result separately. */
export async function repeat(times: number, step: (n: number) => unknown): Promise<void> {
  for (let n = 0; n < times; n++) {
    await step(n);
    await nextTurn();
  }
}

/** Resolves once the member, which shares this event loop, has run out of work. */
export async function idle(): Promise<void> {
  await until('the member is idle', async () => {
    const before = performance.eventLoopUtilization();
    await sleep(30);
    return performance.eventLoopUtilization(before).utilization < 0.2;
  });
}

/** Sends requests until the member stops reading them, or has read `offeredBytes`. */
export async function flood(member: Member, { requests, frame }: StalledStream, request: (n: number) => Buffer) {
  let [count, bytes] = [0, 0];
  await until('the member stops reading', async () => {
    while (!requests.writableNeedDrain && bytes < offeredBytes) {
      const batch = Buffer.concat(Array.from({ length: 1_000 }, () => frame(request(count++))));
      requests.write(batch);
      bytes += batch.length;
      await nextTurn();
    }
    await idle();
    return bytes >= offeredBytes || (requests.writableNeedDrain && member.chargedBytes() > 0);
  });
}
