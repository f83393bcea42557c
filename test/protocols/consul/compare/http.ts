/** Sends an HTTP request with its path unchanged, because `fetch` would normalize it. */
import { type Agent, request } from 'node:http';

export interface HttpResponse {
  readonly status: number;
  /** Header names are lowercase. */
  readonly headers: Readonly<Record<string, string | string[] | undefined>>;
  readonly body: string;
  readonly tookMs: number;
}

export interface Request {
  readonly method: string;
  readonly path: string;
  readonly body: string;
  readonly headers: Readonly<Record<string, string>>;
}

const responseTimeoutMs = 30_000;

/** @throws if the server does not respond */
export function send(agent: Agent, url: string, { method, path, body, headers }: Request): Promise<HttpResponse> {
  const { hostname, port } = new URL(url);
  const began = performance.now();
  return new Promise((resolve, reject) => {
    const bytes = Buffer.from(body);
    const length = bytes.length > 0 || method === 'PUT' ? { 'Content-Length': String(bytes.length) } : {};
    const call = request(
      { agent, hostname, port, method, path, headers: { ...length, ...headers }, timeout: responseTimeoutMs },
      (response) => {
        const chunks: Buffer[] = [];
        response.on('data', (chunk: Buffer) => chunks.push(chunk));
        response.on('error', reject);
        response.on('end', () =>
          resolve({
            status: response.statusCode ?? 0,
            headers: response.headers,
            body: Buffer.concat(chunks).toString(),
            tookMs: performance.now() - began,
          }),
        );
      },
    );
    call.on('timeout', () => call.destroy(new Error(`no response within ${responseTimeoutMs} ms`)));
    call.on('error', reject);
    call.end(bytes);
  });
}
