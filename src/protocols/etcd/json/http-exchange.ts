import type { IncomingMessage, ServerResponse } from 'node:http';
import { readBody } from '../../../server/http/body.js';
import type { Exchange } from './exchange.js';
import { bodyFailure, failureMessage, type GatewayFailure, sendFailure } from './failures.js';
import { GatewayCaller } from './gateway-caller.js';

/** Each answer is one line and one chunk: clients are known that take a chunk for a message, and others that take a line for one. */
export class HttpExchange implements Exchange {
  readonly caller: GatewayCaller;

  constructor(
    readonly input: IncomingMessage,
    private readonly response: ServerResponse,
  ) {
    this.caller = new GatewayCaller(input, response);
  }

  readRequest(onText: (text: string) => void): void {
    withBody(this.input, this.response, onText);
  }

  send(text: string): void {
    this.begun().write(`${text}\n`);
  }

  get waitingBytes(): number {
    return this.response.writableLength;
  }

  onDrain(callback: () => void): void {
    this.response.on('drain', callback);
  }

  end(failure?: GatewayFailure): void {
    if (!failure) this.begun().end();
    else if (this.response.headersSent) this.response.end(failureMessage(failure));
    else sendFailure(this.response, failure);
  }

  private begun(): ServerResponse {
    const { response } = this;
    return response.headersSent ? response : response.writeHead(200, { 'content-type': 'application/json' });
  }
}

/** Hands over the whole body, or answers why there is none. */
export function withBody(request: IncomingMessage, response: ServerResponse, onText: (text: string) => void): void {
  readBody(request, (problem, body) => {
    if (problem === undefined) return onText(body.toString());
    // The rest of the body is still on its way.
    response.setHeader('connection', 'close');
    sendFailure(response, bodyFailure(problem));
  });
}
