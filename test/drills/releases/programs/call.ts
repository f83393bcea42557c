import { once } from 'node:events';
import { type IncomingMessage, request } from 'node:http';
import { text } from 'node:stream/consumers';
import { setTimeout as pause } from 'node:timers/promises';
import { settings } from './app.js';

interface Options {
  readonly body?: object;
  readonly headers?: Record<string, string>;
  readonly localAddress?: string;
}

let current = settings.port;

/** Sends a request from the program's own address, to one member after another until one serves it. */
export async function call(
  method: string,
  path: string,
  { body, headers, localAddress = settings.address }: Options = {},
) {
  const json = body ? JSON.stringify(body) : '';
  for (;;) {
    const used = current;
    const sent = request(
      `http://${settings.agent ?? settings.members[used % settings.members.length]?.client}${path}`,
      {
        method,
        localAddress,
        headers: {
          authorization: `Bearer ${settings.token}`,
          'content-type': 'application/json',
          'content-length': json.length,
          ...headers,
        },
      },
    );
    const result = await once(sent.end(json), 'response')
      .then(
        async ([response]: IncomingMessage[]) =>
          response && { status: response.statusCode ?? 0, headers: response.headers, body: await text(response) },
      )
      .catch(() => undefined);
    if (result && (result.status < 400 || result.status === 404)) return result;
    if (result && result.status < 429) throw new Error(`${method} ${path}: ${result.status} ${result.body}`);
    current = used + 1;
    await pause(500);
  }
}
