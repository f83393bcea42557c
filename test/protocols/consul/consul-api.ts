/** A client for the Consul API of a fake member. */

import type { Log } from '../../../src/base/log.js';
import type { ApiOptions } from '../../../src/member/api.js';
import { type Api, startApi } from '../../server/api-client.js';
import type { FakeReplica } from '../../support/fake-replica.js';
import { until } from '../../support/until.js';

export interface ConsulResponse {
  readonly status: number;
  readonly headers: Headers;
  readonly text: string;
  // biome-ignore lint/suspicious/noExplicitAny: tests inspect arbitrary JSON.
  readonly json: any;
}

export class ConsulApi {
  private constructor(
    readonly api: Api,
    private readonly headers: Record<string, string> = {},
  ) {}

  static async start(log?: Log, options: Partial<ApiOptions> = {}, replica?: FakeReplica): Promise<ConsulApi> {
    const api = await startApi(log, options, replica);
    api.replica.advance(1);
    return new ConsulApi(api);
  }

  /** Returns a client for the same member that sends these headers. */
  withHeaders(headers: Record<string, string>): ConsulApi {
    return new ConsulApi(this.api, headers);
  }

  get url(): string {
    return `http://127.0.0.1:${this.api.server.port}/v1`;
  }

  async request(method: string, path: string, body?: unknown): Promise<ConsulResponse> {
    const sent =
      body === undefined || typeof body === 'string' || body instanceof Uint8Array ? body : JSON.stringify(body);
    const response = await fetch(`${this.url}/${path}`, {
      method,
      headers: this.headers,
      redirect: 'manual',
      ...(sent !== undefined && { body: sent }),
    });
    const text = await response.text();
    const isJson = response.headers.get('content-type') === 'application/json';
    return { status: response.status, headers: response.headers, text, json: isJson ? JSON.parse(text) : undefined };
  }

  get(path: string): Promise<ConsulResponse> {
    return this.request('GET', path);
  }

  put(path: string, body?: unknown): Promise<ConsulResponse> {
    return this.request('PUT', path, body);
  }

  delete(path: string): Promise<ConsulResponse> {
    return this.request('DELETE', path);
  }

  /** Starts a blocking query and resolves once its watch is registered. */
  async blockingQuery(
    path: string,
  ): Promise<{ readonly response: Promise<ConsulResponse>; readonly isDone: () => boolean }> {
    const before = this.api.replica.hub.size;
    let over = false;
    const response = this.get(path).finally(() => {
      over = true;
    });
    await until('the query blocks', () => this.api.replica.hub.size > before);
    return { response, isDone: () => over };
  }

  async session(body: object = { TTL: '10s', LockDelay: '5s' }): Promise<string> {
    return (await this.put('session/create', body)).json.ID;
  }

  stop(): Promise<void> {
    return this.api.stop();
  }
}
