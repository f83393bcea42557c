/** Unary calls with decoded messages, for use where client cost does not matter. */
import type { Method } from '../../src/wire/proto/schema.js';
import { Connection } from './connection.js';
import { prefixed } from './frames.js';

/** @throws on an error status or a timeout */
export function call<Req extends object, ReqOut extends object, Res extends object, ResOut extends object>(
  connection: Connection,
  { path, request, response }: Method<Req, ReqOut, Res, ResOut>,
  message: Req,
  timeoutMs = 15_000,
): Promise<ResOut> {
  return new Promise((resolve, reject) => {
    const late = setTimeout(() => reject(new Error(`${path} on ${connection.address} timed out`)), timeoutMs);
    let reply: ResOut | undefined;
    connection.call(path, prefixed(request.encode(message)), {
      onMessage: (bytes, start, end) => {
        reply = response.decode(Buffer.from(bytes.subarray(start, end)));
      },
      onEnd: (status, text) => {
        clearTimeout(late);
        if (status === 0 && reply) resolve(reply);
        else reject(new Error(`status ${status}: ${text}`));
      },
    });
  });
}

/** Like call(), on a new connection. */
export async function ask<Req extends object, ReqOut extends object, Res extends object, ResOut extends object>(
  address: string,
  method: Method<Req, ReqOut, Res, ResOut>,
  message: Req,
  timeoutMs?: number,
): Promise<ResOut> {
  const connection = await Connection.open(address);
  try {
    return await call(connection, method, message, timeoutMs);
  } finally {
    connection.close();
  }
}
