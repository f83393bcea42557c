/** Runs the RPCs of single sign-on, as the CLI and the console do. */

import type { RpcResponse } from '../../src/client/connection/client-call.js';
import { openConnection } from '../../src/terminal/connect/connect.js';
import { authService, type StartSsoRequestIn } from '../../src/wire/proto/gen/quorate.js';
import type { Method } from '../../src/wire/proto/schema.js';
import type { SsoProvider } from './sso-provider.js';

/** Nothing listens there: the tests take the callback from the redirect. */
export const redirectUri = 'http://127.0.0.1:1/callback';

async function call<Req extends object, Res extends RpcResponse>(
  endpoint: string,
  method: Method<Req, object, object, Res>,
  request: Req,
): Promise<Res> {
  const connection = openConnection({ endpoints: [endpoint], anonymous: true, timeoutMs: 30_000 });
  try {
    return await connection.unary({ method, convert: (response: Res) => response }, request);
  } finally {
    await connection.close();
  }
}

export function startSso(endpoint: string, request: StartSsoRequestIn = {}) {
  return call(endpoint, authService.startSso, { redirectUri, ...request });
}

export function finishSso(endpoint: string, flow: string, callback = '') {
  return call(endpoint, authService.finishSso, { flow, callback });
}

/** @param finishAt the member that gets the second request */
export async function logInWith(provider: SsoProvider, endpoint: string, finishAt = endpoint) {
  const { url, flow } = await startSso(endpoint);
  return finishSso(finishAt, flow, (await provider.visit(url))?.search);
}
