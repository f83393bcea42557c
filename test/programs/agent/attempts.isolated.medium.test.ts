/** The agent's connection attempts that get no response, or a late one, in virtual time. */
import { once } from 'node:events';
import http from 'node:http';
import https from 'node:https';
import type { AddressInfo } from 'node:net';
import { describe, expect, it, onTestFinished } from 'vitest';
import { certifyMember } from '../../../src/cli/pki/authority.js';
import { Members } from '../../../src/programs/agent/members.js';
import { authority } from '../../support/certificates.js';
import { FaultyHost, pass, resolveWith } from '../../support/faulty-host.js';
import { freezeTime } from '../../support/virtual-time.js';

const ca = await authority();
const certificate = await certifyMember(ca, ca.cluster, 'n1', ['127.0.0.1']);

async function start(isSecure: boolean, name = '127.0.0.1') {
  const server = isSecure ? https.createServer(certificate) : http.createServer();
  server.on('request', (_request, response) => response.end('{}'));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  freezeTime();
  const host = await FaultyHost.start((server.address() as AddressInfo).port);
  const members = new Members([`${name}:${host.port}`], isSecure ? { ca: ca.cert } : undefined);
  onTestFinished(() => {
    members.close();
    server.close().closeAllConnections();
  });
  let state: 'failed' | 'pending' | 'reached' = 'failed';
  /** Retries a heartbeat, and returns whether it has succeeded within the time. */
  const reachesWithin = (ms: number) =>
    pass(ms, () => {
      if (state !== 'failed') return state === 'reached';
      state = 'pending';
      members.put('internal/agent/heartbeat/web-1', {}, '', 2_500).then(
        () => (state = 'reached'),
        () => (state = 'failed'),
      );
      return false;
    });
  return { host, reachesWithin };
}

describe.each([false, true])('with TLS: %s', (isSecure) => {
  it('is served by a member that is slow to accept', async () => {
    const { host, reachesWithin } = await start(isSecure);
    host.acceptMs = 10_000;
    expect(await reachesWithin(17_000)).toBe(true);
    expect(host.open).toBe(1);
  });

  it.each(['hanging', 'dropping'] as const)('reconnects soon after %s, and closes the lost attempts', async (state) => {
    const { host, reachesWithin } = await start(isSecure);
    host.state = state;
    expect(await reachesWithin(15_000)).toBe(false);
    host.state = 'up';
    expect(await reachesWithin(3_500)).toBe(true);
    expect(host.open).toBeLessThanOrEqual(2);
  });
});

it('reaches a member whose name takes longer to look up than an attempt may last', async () => {
  resolveWith(() => new Promise((resolve) => setTimeout(resolve, 5_000, '127.0.0.1')));
  const { reachesWithin } = await start(false, 'member.test');
  expect(await reachesWithin(8_000)).toBe(true);
});
