/** Calls to one Eureka server. */
import { unescape as decoded } from 'node:querystring';
import * as z from 'zod';
import { limits } from '../../../base/limits.js';
import { parseObject } from '../../../machine/json-object.js';
import { replicationHeader } from '../eureka-call.js';
import { json } from '../formats.js';
import { read } from '../registration.js';
import type { Task } from './batch.js';

/** Old servers send a single element bare. */
const many = <Schema extends z.ZodType>(schema: Schema) =>
  z.preprocess((value) => [value].flat(), z.array(schema)).default([]);
const registry = z.object({ applications: z.object({ application: many(z.object({ instance: many(z.unknown()) })) }) });
const responses = z.object({
  responseList: many(z.object({ statusCode: z.number(), responseEntity: z.unknown().optional() })),
});

export class PeerClient {
  /** Without name and password. */
  readonly url: string;
  private readonly headers: Record<string, string> = {
    accept: json.contentType,
    'content-type': json.contentType,
    [replicationHeader]: 'true',
  };
  private running: AbortController | undefined;

  constructor(serviceUrl: string) {
    const { origin, pathname, username, password } = new URL(serviceUrl);
    this.url = origin + pathname.replace(/\/?$/, '/');
    if (username !== '')
      this.headers.authorization = `Basic ${Buffer.from(decoded(`${username}:${password}`)).toString('base64')}`;
  }

  /** Not checked yet. */
  async instances(): Promise<readonly unknown[]> {
    const { applications } = read(registry, await this.ask('apps/'), 'answer');
    return applications.application.flatMap(({ instance }) => instance);
  }

  /** @returns a response for each task */
  async send(replicationList: readonly Task[]): Promise<z.output<typeof responses>['responseList']> {
    const answer = await this.ask('peerreplication/batch/', JSON.stringify({ replicationList }));
    const { responseList } = read(responses, answer, 'answer');
    if (responseList.length === replicationList.length) return responseList;
    throw new Error(`it answers ${responseList.length} of ${replicationList.length} tasks`);
  }

  abort(): void {
    this.running?.abort();
  }

  private async ask(path: string, body?: string): Promise<unknown> {
    const running = new AbortController();
    this.running = running;
    const timer = setTimeout(() => running.abort(new Error('it does not answer in time')), limits.eurekaPeerWaitMs);
    try {
      const method = body === undefined ? 'GET' : 'POST';
      const response = await fetch(this.url + path, {
        method,
        headers: this.headers,
        body,
        redirect: 'manual',
        signal: running.signal,
      });
      const bytes = await bytesOf(response);
      if (response.status !== 200) throw new Error(`it answers ${method} ${path} with ${response.status}`);
      const answer = parseObject(bytes);
      if (!answer) throw new Error(`its answer to ${method} ${path} is not JSON`);
      return answer;
    } finally {
      clearTimeout(timer);
    }
  }
}

async function bytesOf({ body }: Response): Promise<Buffer> {
  const chunks: Uint8Array[] = [];
  let bytes = 0;
  for await (const chunk of body ?? []) {
    bytes += chunk.length;
    if (bytes > limits.eurekaPeerAnswerBytes)
      throw new Error(`its answer has more than ${limits.eurekaPeerAnswerBytes} bytes`);
    chunks.push(chunk);
  }
  return Buffer.concat(chunks);
}
