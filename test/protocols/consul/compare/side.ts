/** One side of a comparison. It fills its own IDs and indexes into requests and masks them in responses. */
import { Agent } from 'node:http';
import { setTimeout as delay } from 'node:timers/promises';
import { type Canonical, canonical } from './canonical.js';
import type { Deployment, Endpoint } from './deployment.js';
import { type HttpResponse, send } from './http.js';
import { findField, isList, isObject, type Json, LongNumber, parseJson } from './json.js';
import { ResponseMemory } from './memory.js';
import type { Call } from './script.js';

const timeoutMs = 30_000;
/** The slowest call takes 90 s: it waits for a critical service to be deregistered. */
const slowGraceMs = 120_000;
const pauseMs = 100;
/**
 * Attempts for a blocking query. A busy host can delay a response, but one early response proves that the query does
 * not block.
 */
const blockedTries = 2;
/** Placeholder for an ID that the server has not returned. */
const unknownId = '00000000-1111-2222-3333-444444444444';

export interface CallResult {
  readonly answer: HttpResponse;
  readonly lines: Canonical;
}

export class Side {
  private readonly agent = new Agent({ keepAlive: true });
  private readonly variables: Map<string, string>;
  /** The last index seen, by key or by request path. */
  private readonly indexes = new Map<string, string>();
  private readonly open = new Map<string, { readonly path: string; readonly answer: Promise<HttpResponse> }>();
  private readonly memory: ResponseMemory;

  private constructor(
    readonly server: Deployment,
    variables: Readonly<Record<string, string>>,
    ports: readonly string[],
  ) {
    this.variables = new Map(Object.entries(variables));
    this.memory = new ResponseMemory([
      [new RegExp(`\\b(${ports.join('|')})\\b`, 'g'), '<port>'],
      [new RegExp(`\\b${this.variable('node')}\\b`, 'g'), '<node>'],
    ]);
  }

  /** @param variables variables that calls can reference with `$` */
  static async connect(server: Deployment, variables: Readonly<Record<string, string>>): Promise<Side> {
    const { node, ports } = await selfOf(server);
    return new Side(server, { ...variables, node }, ports);
  }

  /** @throws if the server does not respond */
  async run(call: Call, number: number): Promise<CallResult> {
    this.memory.begin(number, call.caller);
    const { path, answer } = await this.answer(call);
    this.learn(call, path, answer);
    const lines = new Map(canonical(answer, path, this.memory));
    const waitMs = blockedFor(path);
    if (waitMs !== undefined) lines.set('waited', String(answer.tookMs >= waitMs));
    if (/^\/v1\/agent\//.test(path) && call.method === 'PUT') await this.endpoint(call).settled();
    return { answer, lines };
  }

  /** Resets the indexes, so that a round's result does not depend on earlier rounds. */
  forgetIndexes(): void {
    this.indexes.clear();
    this.memory.forgetIndexes();
  }

  close(): void {
    this.agent.destroy();
  }

  private async answer(call: Call): Promise<{ path: string; answer: HttpResponse }> {
    const { mode } = call;
    if (mode.kind === 'answer') {
      const open = this.open.get(mode.name);
      if (!open) throw new Error(`no open request has this name: ${call.text}`);
      return { path: open.path, answer: await open.answer };
    }
    const path = this.fill(call.path);
    const token = this.server.tokens?.[call.caller];
    const headers = { ...(token !== undefined && { 'X-Consul-Token': token }), ...call.headers };
    const request = { ...call, path, headers, body: this.fill(call.body) };
    const once = () => send(this.agent, this.endpoint(call).url, request);
    if (mode.kind === 'open') {
      const response = once();
      // The result is awaited later.
      response.catch(() => undefined);
      this.open.set(mode.name, { path, answer: response });
      return { path: '', answer: begun };
    }
    if (mode.kind === 'until' || mode.kind === 'while') {
      const isEnough = ({ body }: HttpResponse) => body.includes(mode.text) === (mode.kind === 'until');
      return { path, answer: await repeat(once, isEnough, call.slow ? slowGraceMs : timeoutMs) };
    }
    const waitMs = blockedFor(path);
    let response = await once();
    for (let tries = 1; waitMs !== undefined && response.tookMs >= waitMs && tries < blockedTries; tries++)
      response = await once();
    return { path, answer: response };
  }

  private endpoint({ host, text }: Call): Endpoint {
    const endpoint = host === 'a' ? this.server : this.server.secondHost;
    if (!endpoint) throw new Error(`there is only one host: ${text}`);
    return endpoint;
  }

  /** Substitutes `$name`, and replaces `$index(KEY)` or `$index(/v1/…)` with the last index seen there. */
  private fill(text: string): string {
    return text
      .replaceAll(/\$index\(([^)]*)\)/g, (_, of: string) => this.indexes.get(of) ?? '1')
      .replaceAll(/\$(\w+)/g, (_, name: string) => this.variable(name));
  }

  private variable(name: string): string {
    return this.variables.get(name) ?? unknownId;
  }

  private learn({ captures }: Call, path: string, { headers, body }: HttpResponse): void {
    const index = headers['x-consul-index'];
    if (index !== undefined) this.indexes.set(path.replace(/[?&](index|wait)=.*/, ''), String(index));
    // An index from an earlier response may happen to be current on only one of the servers.
    if (captures?.field === 'ModifyIndex') this.variables.set(captures.name, '1');
    if (!String(headers['content-type']).startsWith('application/json')) return;
    const value = tryJson(body);
    if (value === undefined) return;
    this.learnKeys(value);
    if (captures === undefined) return;
    const field = findField(value, captures.field);
    if (typeof field === 'string') this.variables.set(captures.name, field);
    else if (field instanceof LongNumber) this.variables.set(captures.name, field.digits);
  }

  private learnKeys(value: Json): void {
    if (isList(value)) for (const item of value) this.learnKeys(item);
    if (!isObject(value)) return;
    const { Key: key, ModifyIndex: index } = value;
    if (typeof key === 'string' && index instanceof LongNumber) this.indexes.set(key, index.digits);
    else for (const field of Object.values(value)) this.learnKeys(field);
  }
}

const begun: HttpResponse = { status: 0, headers: {}, body: '', tookMs: 0 };

async function repeat(
  once: () => Promise<HttpResponse>,
  isEnough: (response: HttpResponse) => boolean,
  ms: number,
): Promise<HttpResponse> {
  const end = performance.now() + ms;
  for (;;) {
    const response = await once();
    if (isEnough(response) || performance.now() > end) return response;
    await delay(pauseMs);
  }
}

/** Returns how long a request blocks if nothing changes, or undefined if it is not a blocking query. */
function blockedFor(path: string): number | undefined {
  const [, amount, unit] = /[?&]wait=(\d+)(ms|s)(?:&|$)/.exec(path) ?? [];
  if (amount === undefined || !/[?&](index=[1-9]|hash=\w)/.test(path)) return undefined;
  return Number(amount) * (unit === 's' ? 1_000 : 1);
}

function tryJson(body: string): Json | undefined {
  try {
    return parseJson(body);
  } catch {
    return undefined;
  }
}

/** Returns the node name that a server uses for this caller, and the ports that the server reports for itself. */
async function selfOf({ url, tokens }: Deployment): Promise<{ node: string; ports: string[] }> {
  const headers = { 'X-Consul-Token': tokens?.admin ?? '' };
  const read = async (path: string) => (await fetch(`${url}/v1/${path}`, { headers })).text();
  const [self, leader] = await Promise.all([read('agent/self'), read('status/leader')]);
  const value = tryJson(self) ?? null;
  const name = findField(value, 'NodeName');
  const { Member: member } = isObject(value) ? value : {};
  const port = findField(member ?? null, 'Port');
  const told = [new URL(url).port, port instanceof LongNumber ? port.digits : '', /:(\d+)"/.exec(leader)?.[1] ?? ''];
  return { node: typeof name === 'string' ? name : 'n1', ports: told.filter((one) => one !== '') };
}
