import http2, { type ClientHttp2Session } from 'node:http2';
import { onTestFinished, vi } from 'vitest';
import { maxStreamId } from '../../src/net/grpc/frames.js';

/** Records the HTTP/2 sessions that grpc-js opens to an address. The returned function lists them, oldest first. */
export function recordSessions(address: string): () => ClientHttp2Session[] {
  const connect = vi.spyOn(http2, 'connect');
  onTestFinished(() => connect.mockRestore());
  return () =>
    connect.mock.results.flatMap((result, at) =>
      result.type === 'return' && connect.mock.calls[at]?.[0] === `http://${address}` ? [result.value] : [],
    );
}

/** Ages a session until it can open only this many more streams. */
export function leaveStreams(session: ClientHttp2Session | undefined, count: number): void {
  if (!session) throw new Error('no session is open');
  // Node's type declarations lack this method.
  (session as ClientHttp2Session & { setNextStreamID(id: number): void }).setNextStreamID(
    maxStreamId - 2 * (count - 1),
  );
}
