/** Sends a request to a test program's server. The result is the status, or 0 without a response. */
import { type OutgoingHttpHeaders, request } from 'node:http';
import { connect } from 'node:http2';
import type { Readable, Writable } from 'node:stream';

/** The name of each library's server that speaks HTTP/2, without TLS. */
export const http2 = 'HTTP/2';

export interface RequestOptions {
  readonly method?: string;
  readonly headers?: OutgoingHttpHeaders;
  /** A stream has an unknown length. */
  readonly body?: string | Readable;
  readonly signal?: AbortSignal;
}

export function requestOverHttp1(port: number, path: string, { body, ...options }: RequestOptions): Promise<number> {
  return new Promise((resolve) => {
    const outgoing = request({ host: '127.0.0.1', port, path, agent: false, ...options }, (response) => {
      response.resume().on('close', () => resolve(response.statusCode ?? 0));
    }).on('error', () => resolve(0));
    send(body, outgoing);
  });
}

/** A caller that leaves resets its stream, and keeps the connection, as one with other requests would. */
export function requestOverHttp2(
  port: number,
  path: string,
  { method = 'GET', headers = {}, body = '', signal }: RequestOptions,
): Promise<number> {
  return new Promise((resolve) => {
    let status = 0;
    const session = connect(`http://127.0.0.1:${port}`).on('error', () => {});
    const endStream = body === '' && headers['content-length'] === undefined;
    const stream = session.request({ ...headers, ':method': method, ':path': path }, { endStream, signal });
    stream.on('response', (response) => {
      status = response[':status'] ?? 0;
    });
    stream.resume().on('error', () => {});
    stream.on('close', () => {
      if (!signal?.aborted) session.close();
      resolve(status);
    });
    if (endStream) return;
    // Ending a body that is shorter than announced would be a protocol error, and not an unfinished upload.
    if (typeof body === 'string' && body.length < Number(headers['content-length'])) stream.write(body);
    else send(body, stream);
  });
}

function send(body: RequestOptions['body'], outgoing: Writable): void {
  if (typeof body === 'object') body.pipe(outgoing);
  else outgoing.end(body);
}
