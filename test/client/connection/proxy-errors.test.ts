/** A proxy that answers with an HTTP error, and leaves the request open. */
import { expect, it, onTestFinished } from 'vitest';
import { type CallFailure, failureOf } from '../../../src/client/errors.js';
import { defaultTuning } from '../../../src/client/options.js';
import { hello, method, serve, transports } from './http2-server.js';

it.each(transports)('%s fails a stream that is still sending, without waiting for a timeout', async (_name, open) => {
  const address = await serve((stream) => {
    stream.resume().respond({ ':status': 502 });
    stream.end();
  });
  const transport = open(address, undefined, { ...defaultTuning, pingMs: 600_000 });
  onTestFinished(() => transport.close());
  const stream = transport.duplexStream(method, {});
  stream.on('data', () => {});
  stream.write(hello);
  const failure = await new Promise<CallFailure>((resolve) => stream.on('error', resolve));
  expect(failureOf(failure, address)).toMatchObject({
    retry: 'elsewhere',
    error: { message: expect.stringContaining('502') },
  });
});
