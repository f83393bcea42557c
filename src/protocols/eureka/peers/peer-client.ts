/** An HTTP client for one Eureka server. */
import { Agent, request } from 'node:http';
import { Agent as SecureAgent } from 'node:https';
import { unescape as decoded } from 'node:querystring';
import * as z from 'zod';
import { isObject, type JsonObject } from '../../../base/json/json-object.js';
import { limits } from '../../../base/limits.js';
import { sharedLookup } from '../../../base/system/host-lookup.js';
import { errorMessage } from '../../../base/thrown.js';
import { json } from '../formats.js';
import { read } from '../registration.js';
import { replicationHeader } from '../request.js';
import type { Task } from './batch.js';
import { readPeerResponse } from './peer-response.js';

/**
 * Lists are validated element by element, because zod would collect an issue for each of a million invalid elements.
 */
const list = z.unknown().optional().transform(listOf);
const registry = z.object({ applications: z.object({ application: list }) });
const taskResponse = z.object({ statusCode: z.number(), responseEntity: z.unknown().optional() });

/**
 * Close idle connections before the peer is likely to, because reusing a closed connection would fail the next request.
 */
const agentOptions = { keepAlive: true, timeout: 4_000, lookup: sharedLookup };

/** The peer cannot be reached, or its response is invalid. */
export class PeerError extends Error {}

export class PeerClient {
  /** The peer's URL without credentials. */
  readonly url: string;
  private readonly headers: Record<string, string> = {
    accept: json.contentType,
    'accept-encoding': 'gzip',
    'user-agent': 'quorate',
    'content-type': json.contentType,
    [replicationHeader]: 'true',
  };
  private readonly agent: Agent;

  constructor(serviceUrl: string) {
    const { protocol, origin, pathname, username, password } = new URL(serviceUrl);
    this.url = origin + pathname.replace(/\/?$/, '/');
    this.agent = protocol === 'https:' ? new SecureAgent(agentOptions) : new Agent(agentOptions);
    if (username !== '')
      this.headers.authorization = `Basic ${Buffer.from(decoded(`${username}:${password}`)).toString('base64')}`;
  }

  /** Fetches the peer's instances, without validating them. */
  async instances(): Promise<readonly unknown[]> {
    const { applications } = read(registry, await this.call('apps/'), 'response');
    // Skip an invalid application instead of failing the entire list, as is done for invalid instances.
    return applications.application.flatMap((each) => (isObject(each) ? listOf(each.instance) : []));
  }

  /** @returns a response for each task */
  async send(replicationList: readonly Task[]): Promise<z.output<typeof taskResponse>[]> {
    const response = await this.call('peerreplication/batch/', JSON.stringify({ replicationList }));
    const responseList = listOf(response.responseList);
    if (responseList.length === replicationList.length)
      return responseList.map((each) => read(taskResponse, each, 'response.responseList'));
    throw new PeerError(`the peer returned ${responseList.length} responses for ${replicationList.length} tasks`);
  }

  /** Aborts the request in flight and closes the connection. */
  abort(): void {
    this.agent.destroy();
  }

  /**
   * Sends a request, without following redirects. It uses node:http, because some responses make the global `fetch`
   * throw an uncatchable error.
   */
  private call(path: string, body?: string): Promise<JsonObject> {
    const method = body === undefined ? 'GET' : 'POST';
    // The agent determines whether TLS is used.
    const outgoing = request(this.url + path, { method, headers: this.headers, agent: this.agent });
    let timer: NodeJS.Timeout;
    return new Promise<JsonObject>((resolve, reject) => {
      timer = setTimeout(() => reject(new Error('the request to the peer timed out')), limits.eurekaPeerWaitMs);
      outgoing.on('error', reject).on('response', (response) => {
        if (response.statusCode === 200) readPeerResponse(response).then(resolve, reject);
        else reject(new Error(`the peer returned status ${response.statusCode} for ${method} ${path}`));
      });
      outgoing.end(body);
    })
      .catch((error: unknown) => {
        outgoing.destroy();
        throw new PeerError(errorMessage(error), { cause: error });
      })
      .finally(() => clearTimeout(timer));
  }
}

/** Normalizes a value to a list, because older Eureka servers send a single element without the array. */
function listOf(value: unknown): readonly unknown[] {
  if (value === undefined) return [];
  return Array.isArray(value) ? value : [value];
}
