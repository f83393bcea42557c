import type { IncomingMessage, ServerResponse } from 'node:http';
import type { BufferBudget } from '../../../base/buffer-budget.js';
import type { Metadata, SingleCall } from '../../../net/grpc/call.js';
import { parseTimeout } from '../../../net/grpc/head.js';
import type { CallStatus } from '../../../net/grpc/status.js';
import { HttpTransport } from '../../../server/http/http-transport.js';
import { sendJson } from '../../../server/http/responses.js';
import { chargeResponse } from '../../../server/http/unread-responses.js';
import type { Message } from '../../../wire/proto/schema.js';
import { sendFailure } from './failures.js';
import { writeMessage } from './json-write.js';

/** An HTTP transport that maps gateway request headers to gRPC metadata and a deadline. */
export class GatewayTransport extends HttpTransport {
  override readonly metadata: Metadata;
  override readonly deadline: number;

  constructor(request: IncomingMessage, response: ServerResponse) {
    super(request, response);
    this.metadata = { get: (key) => metadataOf(request, key) };
    this.deadline = Date.now() + timeoutOf(request);
  }
}

/** A unary gateway call, whose response is a single JSON message. */
export class SingleGatewayCall<Out extends object> extends GatewayTransport implements SingleCall {
  constructor(
    request: IncomingMessage,
    response: ServerResponse,
    private readonly message: Message<never, Out>,
    private readonly budget: BufferBudget,
  ) {
    super(request, response);
  }

  respond(failure: CallStatus | null, encoded?: Buffer): void {
    if (failure) {
      sendFailure(this.response, failure);
      return;
    }
    const json = encoded ? writeMessage(this.message, encoded) : '{}';
    chargeResponse(this.budget, this.response, json.length);
    sendJson(this.response, 200, json);
  }
}

/** Headers with this prefix are passed on as gRPC metadata. The caller's token comes from the Authorization header. */
const metadataPrefix = 'grpc-metadata-';

export function metadataOf({ headersDistinct, headers }: IncomingMessage, key: string): string[] {
  const found = headersDistinct[metadataPrefix + key] ?? [];
  return key === 'authorization' && headers.authorization !== undefined ? [...found, headers.authorization] : found;
}

/** Parses a header such as `Grpc-Timeout: 500m` into milliseconds. Returns Infinity if it is absent. */
function timeoutOf({ headers }: IncomingMessage): number {
  const header = headers['grpc-timeout'];
  return parseTimeout(typeof header === 'string' ? header : '');
}
