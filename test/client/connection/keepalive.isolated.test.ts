/** When the transports ping a server and give up on it, in virtual time. */
import { createServer } from 'node:http2';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { Code } from '../../../src/base/errors.js';
import type { CallFailure } from '../../../src/client/errors.js';
import { defaultTuning } from '../../../src/client/options.js';
import { Link } from '../../chaos/link.js';
import { freezeTime, untilWithin } from '../../support/virtual-time.js';
import { call, echo, hello, method, serve, transports } from './http2-server.js';

const { pingMs, pingTimeoutMs } = defaultTuning;
/** The light transport checks its connection once a second. */
const checkMs = 1_000;

describe.each(transports)('%s', (_name, openTransport) => {
  function openStream(address: string) {
    const transport = openTransport(address, undefined, defaultTuning);
    onTestFinished(() => transport.close());
    const stream = transport.duplexStream(method, {});
    const failures: CallFailure[] = [];
    stream.on('error', (failure) => failures.push(failure));
    let onData = () => {};
    stream.on('data', () => onData());
    const roundTrip = () =>
      new Promise<void>((resolve) => {
        onData = resolve;
        stream.write(hello);
      });
    return { transport, failures, roundTrip };
  }

  it('pings a server only after its stream has gone silent', async () => {
    freezeTime();
    const server = createServer();
    let pings = 0;
    server.on('session', (session) => session.on('ping', () => pings++));
    const address = await serve((stream, headers) => {
      if (headers[':path'] !== method.path) pings++;
      echo(stream, headers);
    }, server);
    const { roundTrip } = openStream(address);
    await roundTrip();
    for (let round = 0; round < 10; round++) {
      vi.advanceTimersByTime(pingMs / 2);
      await roundTrip();
    }
    expect(pings).toBe(0);
    await untilWithin(pingMs + checkMs, 'it pings', () => pings > 0);
  });

  it('fails the streams of a connection that goes silent, and connects again', async () => {
    freezeTime();
    const link = new Link(Number((await serve(echo)).split(':')[1]));
    onTestFinished(() => link.close());
    const { transport, failures, roundTrip } = openStream(`127.0.0.1:${await link.open()}`);
    await roundTrip();
    link.block('listener');
    await untilWithin(pingMs + pingTimeoutMs + 2 * checkMs, 'the stream fails', () => failures.length > 0);
    expect(failures).toMatchObject([{ code: Code.UNAVAILABLE }]);
    link.unblock();
    expect(await call(transport)).toEqual(hello);
  });
});
