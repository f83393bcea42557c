import type { IncomingMessage, ServerResponse } from 'node:http';
import { gunzipSync } from 'node:zlib';
import { QuorateError } from '../../base/errors.js';
import { exceedsJsonElements } from '../../base/json-elements.js';
import { requestBuffersFull, tooManyElements } from '../../base/limit-errors.js';
import { limits } from '../../base/limits.js';
import { readPeopleText } from '../../base/people-text.js';
import { isObject } from '../../machine/json-object.js';
import type { Calls } from '../../server/calls.js';
import { readBody } from '../../server/http/body.js';
import { takesGzip } from '../../server/http/encoding.js';
import { type HttpAnswer, HttpCall } from '../../server/http/http-call.js';
import type { Values } from '../../server/http/routes.js';
import { textFailure } from '../../server/http/text-failure.js';
import type { Failure } from '../../server/status.js';
import type { Name, Source } from './entry.js';
import { type Format, json, xml } from './formats.js';
import { readXml } from './xml.js';

export const replicationHeader = 'x-netflix-discovery-replication';

/** A 404, too: Netflix's client reads any body of a heartbeat's answer as an instance, fails, and never registers again. */
export function empty(status: number): HttpAnswer {
  return { status, headers: {} };
}

/** A call of Eureka's API: what its path, headers and body say. */
export class EurekaCall extends HttpCall {
  private body: Buffer = Buffer.alloc(0);
  private mostBodyBytes = 0;

  constructor(
    calls: Calls,
    private readonly incoming: IncomingMessage,
    response: ServerResponse,
    path: string,
    values: Values,
  ) {
    const isHeartbeat = incoming.method === 'PUT' && path.endsWith('{id}');
    super(calls, incoming, response, path, values, isHeartbeat ? heartbeatFailure : failureAnswer);
  }

  override get waitUntil(): number {
    return this.waitAtMost(limits.eurekaWaitMs);
  }

  get name(): Name {
    const { app = '', id = '' } = this.values;
    return { app: app.toUpperCase(), id };
  }

  get source(): Source {
    return this.incoming.headers[replicationHeader] === 'true' ? 'peer' : 'client';
  }

  /** py-eureka-client reads XML, and asks for nothing. */
  get format(): Format {
    return this.incoming.headers.accept?.includes('json') ? json : xml;
  }

  get acceptsGzip(): boolean {
    return takesGzip(this.incoming.headers['accept-encoding'] ?? '');
  }

  /** As serve(), once the body is there. */
  serveWithBody(mostBytes: number, answer: () => void): void {
    this.mostBodyBytes = mostBytes;
    const { requests } = this.calls.budgets;
    const onBody: Parameters<typeof readBody>[2] = (problem, body) => {
      this.body = body;
      if (problem === undefined) this.serve(answer);
      else if (problem === 'too large') this.fail(this.tooLarge());
      else if (problem === 'no room') this.fail(requestBuffersFull(requests.maxBytes));
      else this.fail(new QuorateError('DEADLINE_EXCEEDED', 'the request did not arrive in time'));
    };
    readBody(this.incoming, requests, onBody, mostBytes);
  }

  /** What the body has under this name. @throws QuorateError INVALID_FIELD, VALUE_TOO_LARGE */
  content(root: string): unknown {
    const { text, problem } = readPeopleText(this.inflated());
    if (problem !== undefined) throw new QuorateError('INVALID_FIELD', `the body ${problem}`);
    const isXml = root === 'instance' && /^\s*</.test(text);
    const maxElements = Math.max(this.calls.limits.requestElements, limits.eurekaBatchElements);
    if (!isXml && exceedsJsonElements(text, maxElements)) throw tooManyElements(maxElements);
    try {
      const document: unknown = isXml ? readXml(text.trimStart()) : parseJson(text);
      return isObject(document) ? document[root] : undefined;
    } catch (error) {
      const [why] = (error instanceof Error ? error.message : String(error)).slice(0, limits.labelLength).split('\n');
      throw new QuorateError('INVALID_FIELD', `the body is not valid ${isXml ? 'XML' : 'JSON'}: ${why}`);
    }
  }

  private inflated(): Buffer {
    if (this.incoming.headers['content-encoding'] !== 'gzip') return this.body;
    try {
      return gunzipSync(this.body, { maxOutputLength: this.mostBodyBytes });
    } catch (error) {
      throw error instanceof RangeError
        ? this.tooLarge()
        : new QuorateError('INVALID_FIELD', 'the body is not valid gzip');
    }
  }

  private tooLarge(): QuorateError {
    return new QuorateError('VALUE_TOO_LARGE', `the body must have at most ${this.mostBodyBytes} bytes`);
  }
}

/** Eureka stops reading at the end of the document, so clients get away with a C string's NUL or one brace too many. @throws SyntaxError */
function parseJson(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch (error) {
    const trimmed = text.trimEnd();
    if (!trimmed.endsWith('\0') && !trimmed.endsWith('}')) throw error;
    try {
      return JSON.parse(trimmed.slice(0, -1));
    } catch {
      throw error;
    }
  }
}

/** Never 404. What is no fault of the caller is 503, which sends clients to the next member and makes peers repeat a batch. */
function failureAnswer(failure: Failure): HttpAnswer {
  const answer = textFailure(failure);
  return failure.reason === 'VALUE_TOO_LARGE' || failure.reason === 'REQUEST_TOO_LARGE'
    ? { ...answer, status: 413 }
    : answer;
}

/** With a body, Java clients would log that they cannot read it, and not the status. They send nothing that gets 400. */
function heartbeatFailure(failure: Failure): HttpAnswer {
  const answer = failureAnswer(failure);
  return answer.status === 400 ? answer : empty(answer.status);
}
