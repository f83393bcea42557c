/** Reconnecting to a host name while the resolver fails. */
import dns, { type LookupAddress } from 'node:dns';
import { createServer } from 'node:http2';
import { setTimeout as delay } from 'node:timers/promises';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import type { OpenTransport } from '../../../src/client/connection/transport.js';
import { defaultTuning } from '../../../src/client/options.js';
import { freezeTime } from '../../support/virtual-time.js';
import { call, echo, hello, serve, transports } from './http2-server.js';

type Lookup = () => Promise<LookupAddress[]>;

const at = (address: string) => async () => [{ address, family: 4 }];
const down: Lookup = () => Promise.reject(Object.assign(new Error('getaddrinfo EAI_AGAIN'), { code: 'EAI_AGAIN' }));
/** Nothing listens there. */
const elsewhere = at('127.0.0.2');

async function start(open: OpenTransport, lookup: Lookup) {
  const server = createServer();
  const sessions: { destroy(): void }[] = [];
  server.on('session', (session) => sessions.push(session));
  const address = await serve(echo, server);
  const resolver = { lookup, lookups: 0 };
  const lookUp = () => {
    resolver.lookups++;
    return resolver.lookup();
  };
  const withCallback = (_host: string, _options: object, done: (error: unknown, found?: LookupAddress[]) => void) =>
    void lookUp().then((found) => done(null, found), done);
  vi.spyOn(dns.promises, 'lookup').mockImplementation(lookUp as never);
  vi.spyOn(dns, 'lookup').mockImplementation(withCallback as never);
  freezeTime();
  const transport = open(address.replace('127.0.0.1', 'member.test'), undefined, { ...defaultTuning, pingMs: 1e9 });
  onTestFinished(() => {
    transport.close();
    vi.restoreAllMocks();
  });
  /** Calls until a call succeeds or fails, as requested. Time passes meanwhile. */
  const reach = async (wanted: 'success' | 'failure', isDone = () => true) => {
    let outcome: 'none' | 'pending' | typeof wanted = 'none';
    const end = (how: typeof wanted) => () => (outcome = how);
    while (!isDone() || !Object.is(outcome, wanted)) {
      vi.advanceTimersByTime(500);
      if (outcome !== 'pending') {
        outcome = 'pending';
        call(transport, hello, 1e9).then(end('success'), end('failure'));
      }
      await delay(5);
    }
  };
  /** Rejects connections for long enough that the transport looks the name up again. */
  const restart = async () => {
    const reject = (socket: { destroy(): void }) => socket.destroy();
    server.prependListener('connection', reject);
    for (const session of sessions) session.destroy();
    const before = resolver.lookups;
    await reach('failure', () => resolver.lookups > before);
    vi.advanceTimersByTime(500);
    server.off('connection', reject);
  };
  return { resolver, reach, restart, transport };
}

describe.each(transports)('%s', (_name, open) => {
  it('uses the last addresses if a lookup fails', async () => {
    const { resolver, reach, restart } = await start(open, at('127.0.0.1'));
    await reach('success');
    resolver.lookup = down;
    await restart();
    await reach('success');
  });

  it('uses them if a lookup hangs, and starts another only every 30 s', async () => {
    const { resolver, reach, restart } = await start(open, at('127.0.0.1'));
    await reach('success');
    resolver.lookup = () => new Promise(() => {});
    const [before, startedAt] = [resolver.lookups, performance.now()];
    await restart();
    await reach('success');
    expect(resolver.lookups - before).toBeLessThanOrEqual(1 + (performance.now() - startedAt) / 30_000);
  });

  it('follows a name to a new address, also if every lookup is slow', async () => {
    const { resolver, reach } = await start(open, elsewhere);
    await reach('failure');
    resolver.lookup = () => new Promise((resolve) => setTimeout(resolve, 2_000)).then(at('127.0.0.1'));
    await reach('success');
  });

  it('reports a call as unsent if the name has never resolved', async () => {
    const { transport } = await start(open, down);
    await expect(call(transport)).rejects.toMatchObject({ isUnsent: true });
  });
});
