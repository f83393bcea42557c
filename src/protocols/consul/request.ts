/** A request of Consul's API: what all of them may say, and how they are answered. */

import { isIP } from 'node:net';
import type * as z from 'zod';
import { isLoopback, parseAddress } from '../../base/address.js';
import type { HttpAnswer, HttpCall } from '../../server/http/http-call.js';
import { takenName } from '../../server/registry/taken-name.js';
import { decodeBody } from './json-body.js';
import { indented } from './json-text.js';
import { nodeOfAddress } from './names.js';
import { refusal } from './refusal.js';
import type { SharedAnswers } from './shared-answers.js';

export interface ConsulSettings {
  readonly datacenter: string;
  /** Of services for which none is named. */
  readonly namespace: string;
}

/** Who has called, as a machine with services. */
export interface Machine {
  readonly node: string;
  readonly address: string;
}

export type Json = string | number | boolean | null | undefined | readonly Json[] | { readonly [name: string]: Json };

export class ConsulRequest {
  constructor(
    readonly call: HttpCall,
    readonly settings: ConsulSettings,
    readonly answers: SharedAnswers,
    /** The endpoint, without /v1/. */
    readonly path: string,
    /** What the path says after the name of the endpoint. */
    readonly name: string,
    readonly body: Buffer,
  ) {
    this.mustBeHere(this.text('dc'));
    if (this.has('stale') && this.has('consistent'))
      throw refusal(400, 'Cannot specify ?stale with ?consistent, conflicting semantics.');
    if (this.has('cached') && this.has('consistent'))
      throw refusal(400, 'Cannot specify ?cached with ?consistent, conflicting semantics.');
  }

  /** @param datacenter that a request names; there is one */
  mustBeHere(datacenter = ''): void {
    if (datacenter !== '' && datacenter !== this.settings.datacenter) throw refusal(500, 'No path to datacenter');
  }

  /** The name in its path. @param kind of thing, as an error says it */
  nameOf(kind: string): string {
    if (this.name === '') throw refusal(400, `Missing ${kind} name`);
    return this.name;
  }

  /** Of the query; '' when it is not there. */
  text(name: string): string {
    return this.call.query.get(name) ?? '';
  }

  /** It is there, whatever its value. */
  has(name: string): boolean {
    return this.call.query.has(name);
  }

  /** As Go reads truths; one without a value is true. */
  isTrue(name: string): boolean {
    const value = this.call.query.get(name);
    if (value === null) return false;
    if (['', '1', 't', 'T', 'true', 'TRUE', 'True'].includes(value)) return true;
    if (['0', 'f', 'F', 'false', 'FALSE', 'False'].includes(value)) return false;
    throw refusal(400, `Invalid value for ?${name}`);
  }

  get tellsConsistency(): boolean {
    return /^(catalog|health)\//.test(this.path);
  }

  /** What is asked for, the same for all that wait for the same. */
  get question(): string {
    const query = new URLSearchParams(this.call.query);
    for (const name of ['index', 'hash', 'wait', 'token', 'pretty', 'stale', 'consistent']) query.delete(name);
    return `${this.path} ${this.name}?${query} ${this.namespace}`;
  }

  /** Where its services are. */
  get namespace(): string {
    const header = String(this.call.metadata.get('x-consul-namespace')[0] ?? '');
    return takenName(this.text('ns') || header || this.settings.namespace);
  }

  /** @throws QuorateError 400 if the body does not match the schema */
  json<T>(schema: z.ZodType<T>): T {
    return decodeBody(this.body.toString(), schema);
  }

  /** The machine that calls. Who calls from a loopback address is on that of the member. */
  get machine(): Machine {
    const from = (this.call.caller.origin.address || '127.0.0.1').replace(/%.*$/, '');
    const address = isLoopback(from) ? this.ownAddress : from;
    return { node: nodeOfAddress(address), address };
  }

  private get ownAddress(): string {
    const { members, memberId } = this.call.replica;
    const own = members.find(({ id }) => id === memberId)?.clientAddress ?? '';
    const host = parseAddress(own)?.host ?? '127.0.0.1';
    return isIP(host) === 0 && isLoopback(host) ? '127.0.0.1' : host;
  }

  reply(value: Json, headers: HttpAnswer['headers'] = {}): void {
    this.replyText(JSON.stringify(value), headers);
  }

  /** @param json that is written already */
  replyText(json: string, headers: HttpAnswer['headers'] = {}, status = 200): void {
    const body = this.has('pretty') ? indented(json) : json;
    this.call.reply({ status, headers: { 'content-type': 'application/json', ...headers }, body });
  }

  /** Writes of the agent are answered with nothing. */
  done(): void {
    this.call.reply({ status: 200, headers: {} });
  }
}
