/** Connection attempts that get no response, or a late one, in virtual time. */
import { createSecureServer, createServer } from 'node:http2';
import { describe, expect, it, onTestFinished } from 'vitest';
import { certifyMember } from '../../../src/cli/pki/authority.js';
import { defaultTuning } from '../../../src/client/options.js';
import { authority } from '../../support/certificates.js';
import { droppingAddress, FaultyHost, pass, resolveWith } from '../../support/faulty-host.js';
import { freezeTime } from '../../support/virtual-time.js';
import { call, echo, hello, method, serve, transports } from './http2-server.js';

const ca = await authority();
const certificate = await certifyMember(ca, ca.cluster, 'n1', ['127.0.0.1', 'member.test']);

describe.each(transports)('%s', (_name, open) => {
  async function start({ name = '127.0.0.1', isSecure = false } = {}) {
    const address = await serve(echo, isSecure ? createSecureServer(certificate) : createServer());
    freezeTime();
    const host = await FaultyHost.start(Number(address.split(':')[1]));
    const transport = open(`${name}:${host.port}`, isSecure ? { ca: ca.cert } : undefined, defaultTuning);
    onTestFinished(() => transport.close());
    let state: 'failed' | 'pending' | 'reached' = 'failed';
    /** Retries a call as a client does, and returns whether it has succeeded within the time. */
    const reachesWithin = async (ms: number): Promise<boolean> => {
      if (state === 'reached') state = 'failed';
      return pass(ms, () => {
        if (state !== 'failed') return state === 'reached';
        state = 'pending';
        call(transport, hello, 10_000).then(
          () => (state = 'reached'),
          () => (state = 'failed'),
        );
        return false;
      });
    };
    return { host, transport, reachesWithin };
  }

  describe.each([false, true])('with TLS: %s', (isSecure) => {
    it('reconnects to a host that hung and was reset, and closes the lost attempts', async () => {
      const { host, reachesWithin } = await start({ isSecure });
      host.state = 'hanging';
      expect(await reachesWithin(15_000)).toBe(false);
      host.state = 'up';
      expect(await reachesWithin(9_000)).toBe(true);
      expect(host.open).toBe(1);
    });

    it('reconnects soon after 51 s of dropped packets', async () => {
      const { host, reachesWithin } = await start({ isSecure });
      expect(await reachesWithin(1_000)).toBe(true);
      host.state = 'dropping';
      host.disconnect();
      expect(await reachesWithin(51_000)).toBe(false);
      expect(host.open).toBeLessThanOrEqual(2);
      host.state = 'up';
      expect(await reachesWithin(3_000)).toBe(true);
      expect(host.open).toBe(1);
    });

    it('is served by a slow member in its turn, and adds few connections to its backlog', async () => {
      const { host, reachesWithin } = await start({ isSecure });
      host.acceptMs = 19_000;
      expect(await reachesWithin(20_000)).toBe(true);
      expect(host.dials.length).toBeLessThanOrEqual(3);
      expect(host.open).toBe(1);
    });
  });

  it('is served by a member that is slower than the first limit', async () => {
    const { host, reachesWithin } = await start();
    host.acceptMs = 45_000;
    expect(await reachesWithin(75_000)).toBe(true);
  });

  it('keeps the attempt that a slow member has accepted, and not an older one that was dropped', async () => {
    const { host, reachesWithin } = await start();
    host.state = 'dropping';
    expect(await reachesWithin(3_000)).toBe(false);
    Object.assign(host, { state: 'up', acceptMs: 12_000 });
    expect(await reachesWithin(15_000)).toBe(true);
  });

  it.each([
    ['fails', () => Promise.reject(new Error('getaddrinfo EAI_AGAIN')), 3_000],
    ['never returns', () => new Promise<string>(() => {}), 30_000],
  ])('leaves the last address, which drops packets, after a lookup that %s', async (_how, broken, withinMs) => {
    let lookUp = async () => droppingAddress;
    resolveWith(() => lookUp());
    const { reachesWithin } = await start({ name: 'member.test' });
    expect(await reachesWithin(1_000)).toBe(false);
    lookUp = broken;
    expect(await reachesWithin(10_000)).toBe(false);
    lookUp = async () => '127.0.0.1';
    expect(await reachesWithin(withinMs)).toBe(true);
  });

  it('gives a call that no other server can take the connection of a later attempt', async () => {
    const { host, transport } = await start();
    host.state = 'dropping';
    let outcome: unknown;
    transport.unary(method, hello, {}, Date.now() + 10_000, (failure, reply) => (outcome = failure ?? reply), true);
    await pass(3_000);
    host.state = 'up';
    await pass(3_000, () => outcome !== undefined);
    expect(outcome).toEqual(hello);
  });

  it('gives every kind of call the connection of a later attempt', async () => {
    const { host, transport } = await start();
    host.state = 'dropping';
    const outcomes: unknown[] = [];
    const note = (outcome: unknown) => void outcomes.push(outcome);
    call(transport).then(note, note);
    const duplex = transport.duplexStream(method, {});
    duplex.write(hello);
    for (const stream of [transport.serverStream(method, hello, {}), duplex]) {
      stream.on('data', note);
      stream.on('error', note);
    }
    duplex.end();
    await pass(5_000);
    host.state = 'up';
    await pass(3_000, () => outcomes.length >= 3);
    expect(outcomes).toEqual([hello, hello, hello]);
  });

  it('fails a stream when its attempts time out', async () => {
    const { host, transport } = await start();
    host.state = 'dropping';
    let outcome: unknown;
    transport.serverStream(method, hello, {}, true).on('error', (failure) => (outcome = failure));
    await pass(31_000, () => outcome !== undefined);
    expect(outcome).toMatchObject({ isUnsent: true });
  });

  it.each(['hanging', 'dropping'] as const)('ends an attempt that no call waits for: %s', async (state) => {
    const { host, transport } = await start();
    host.state = state;
    call(transport, hello, 1_000).catch(() => {});
    await pass(31_000);
    expect([host.dials.length, host.open]).toEqual([1, 0]);
  });

  it.each(['hanging', 'dropping'] as const)('ends its attempts when it is closed: %s', async (state) => {
    const { host, transport, reachesWithin } = await start();
    host.state = state;
    await reachesWithin(5_000);
    transport.close();
    expect(await pass(1_000, () => host.open === 0)).toBe(true);
  });
});
