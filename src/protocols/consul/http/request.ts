/** A Consul API request: the parameters common to all endpoints, and response helpers. */

import { isIP } from 'node:net';
import type * as z from 'zod';
import { isLoopback, parseAddress } from '../../../base/settings/address.js';
import { sanitizeName } from '../../../core/model/sanitize-name.js';
import { parseGoDuration } from '../../../foreign/consul/duration.js';
import { consulError } from '../../../foreign/consul/error.js';
import { decodeBody } from '../../../foreign/consul/json-body.js';
import type { HttpCall, HttpResponse } from '../../../server/http/http-call.js';
import { forwardingAgent, unknownAgent } from '../agent/agent-leases.js';
import type { NodeIndex } from '../catalog/node-index.js';
import { nodeOfAddress } from '../names.js';
import type { SharedResponses } from '../queries/shared-responses.js';
import { indented } from './json-text.js';

/** A namespace whose documents appear under a KV prefix. */
export interface Mount {
  /** ASCII, with a trailing slash. The prefixes of two mounts never overlap. */
  readonly prefix: string;
  readonly namespace: string;
}

export interface ConsulSettings {
  readonly datacenter: string;
  /** The namespace that services are in if the request does not specify one. */
  readonly namespace: string;
  readonly mounts?: readonly Mount[];
  /** Whether to serve a request that names an unsupported scope as if it named none. */
  readonly ignoreScopes?: boolean;
}

/** The calling host, which the agent API treats as a Consul node. */
export interface ClientHost {
  readonly node: string;
  readonly address: string;
  /** True if the request came through `quorate agent`, which gave the name and address. */
  readonly hasAgent: boolean;
}

export type Json = string | number | boolean | null | undefined | readonly Json[] | { readonly [name: string]: Json };

export class ConsulRequest {
  private readonly agent: ReturnType<typeof forwardingAgent>;
  /** The limit on the age of a stale read, or 0 for none. */
  readonly maxStaleMs: number;

  constructor(
    readonly call: HttpCall,
    readonly settings: ConsulSettings,
    readonly responses: SharedResponses,
    readonly nodes: NodeIndex,
    /** The endpoint, without /v1/. */
    readonly path: string,
    /** The rest of the path after the endpoint, such as a key or service name. */
    readonly name: string,
    readonly body: Buffer,
  ) {
    this.agent = forwardingAgent(call);
    this.requireLocalDatacenter(this.text('dc'));
    const maxStaleMs = parseGoDuration(this.text('max_stale') || '0');
    if (maxStaleMs === undefined)
      throw consulError(400, `Invalid max_stale value ${JSON.stringify(this.text('max_stale'))}`);
    this.maxStaleMs = Math.max(0, maxStaleMs);
    if (this.allowsStale && this.has('consistent'))
      throw consulError(400, 'Cannot specify ?stale with ?consistent, conflicting semantics.');
    if (this.has('cached') && this.has('consistent'))
      throw consulError(400, 'Cannot specify ?cached with ?consistent, conflicting semantics.');
  }

  /** Rejects a request for any datacenter other than this cluster's. */
  requireLocalDatacenter(datacenter = ''): void {
    if (datacenter !== '' && datacenter !== this.settings.datacenter) throw consulError(500, 'No path to datacenter');
  }

  /**
   * Returns the name in the request path, which must not be empty.
   * @param kind what the name identifies, for the error message
   */
  nameOf(kind: string): string {
    if (this.name === '') throw consulError(400, `Missing ${kind} name`);
    return this.name;
  }

  /** Returns a query parameter, or '' if it is absent. */
  text(name: string): string {
    return this.call.query.get(name) ?? '';
  }

  /** Whether a query parameter is present, with any value. */
  has(name: string): boolean {
    return this.call.query.has(name);
  }

  /** Parses a boolean query parameter as Go does. A parameter without a value is true. */
  isTrue(name: string): boolean {
    const value = this.call.query.get(name);
    if (value === null) return false;
    if (['', '1', 't', 'T', 'true', 'TRUE', 'True'].includes(value)) return true;
    if (['0', 'f', 'F', 'false', 'FALSE', 'False'].includes(value)) return false;
    throw consulError(400, `Invalid value for ?${name}`);
  }

  get allowsStale(): boolean {
    return this.has('stale') || this.maxStaleMs > 0;
  }

  /** True for the endpoints of service discovery, which report their consistency. */
  get isDiscovery(): boolean {
    return /^(catalog|health)\//.test(this.path);
  }

  /** A key that is equal for all requests with the same result, so that blocking queries can share work. */
  get queryKey(): string {
    const query = new URLSearchParams(this.call.query);
    for (const name of ['index', 'hash', 'wait', 'token', 'pretty', 'stale', 'max_stale', 'consistent'])
      query.delete(name);
    return `${this.path} ${this.name}?${query} ${this.namespace}`;
  }

  /** The namespace that the request's services are in. */
  get namespace(): string {
    const header = String(this.call.metadata.get('x-consul-namespace')[0] ?? '');
    return sanitizeName(this.text('ns') || header || this.settings.namespace);
  }

  /** @throws QuorateError 400 if the body does not match the schema */
  json<T>(schema: z.ZodType<T>): T {
    return decodeBody(this.body.toString(), schema);
  }

  /**
   * The calling host: the one whose agent forwarded the request, or else the source address. A request from a loopback
   * address counts as coming from this member's host.
   * @throws QuorateError if the request names an agent that does not hold its lease
   */
  get clientHost(): ClientHost {
    if (this.agent === 'unknown') throw unknownAgent();
    if (this.agent) return { node: this.agent.node, address: this.agent.address, hasAgent: true };
    const from = (this.call.caller.origin.address || '127.0.0.1').replace(/%.*$/, '');
    const address = isLoopback(from) ? this.ownAddress : from;
    return { node: nodeOfAddress(address), address, hasAgent: false };
  }

  /** The node whose agent forwarded the request, if any. */
  get agentNode(): string | undefined {
    return this.agent === 'unknown' ? undefined : this.agent?.node;
  }

  private get ownAddress(): string {
    const { members, memberId } = this.call.replica;
    const own = members.find(({ id }) => id === memberId)?.clientAddress ?? '';
    const host = parseAddress(own)?.host ?? '127.0.0.1';
    return isIP(host) === 0 && isLoopback(host) ? '127.0.0.1' : host;
  }

  reply(value: Json, headers: HttpResponse['headers'] = {}): void {
    this.replyText(JSON.stringify(value), headers);
  }

  /** Responds with JSON that is already serialized. */
  replyText(json: string, headers: HttpResponse['headers'] = {}, status = 200): void {
    const body = this.has('pretty') ? indented(json) : json;
    this.call.reply({ status, headers: { 'content-type': 'application/json', ...headers }, body });
  }

  /** Responds with an empty 200, as the agent's write endpoints do. */
  done(): void {
    this.call.reply({ status: 200, headers: {} });
  }
}
