/** An ordinary client of one member. Any unsuccessful response fails the round. */
import type { ZodType } from 'zod';
import { abridged, Failure } from '../failure.js';
import type { Link } from '../link.js';
import { type Fields, toText, type Value } from '../value.js';
import type { HttpRequest } from '../wire/http.js';
import { encode, rpcNamed } from '../wire/protobuf.js';

export class Reader {
  reads = 0;

  constructor(
    readonly link: Link,
    readonly token: string | undefined,
  ) {}

  /** Returns undefined for 404: a record that was listed may have expired since. */
  async get(path: string, headers: HttpRequest['headers'] = {}): Promise<string | undefined> {
    const { status, text } = await this.send({ method: 'GET', path, headers });
    if (status === 200) return text;
    if (status === 404) return undefined;
    throw new Failure(`GET ${abridged(path)} at ${this.link.address}: ${status} ${abridged(text)}`);
  }

  send(request: HttpRequest) {
    this.reads++;
    return this.link.http(request, this.token);
  }

  /** Returns the responses as JSON text. */
  async call(method: string, request: Fields = {}): Promise<string> {
    this.reads++;
    const rpc = rpcNamed(method);
    const sent = { rpc, message: encode(rpc.request, request), headers: {} };
    const { code, details, messages } = await this.link.grpc(sent, this.token);
    if (code !== 0) throw new Failure(`${method} ${JSON.stringify(request)}: code ${code}, ${details}`);
    return JSON.stringify(messages);
  }
}

/** Works through a list, a few items at a time. */
export async function inParallel<T>(items: readonly T[], work: (item: T, at: number) => Promise<unknown>) {
  const queue = items.entries();
  const worker = async () => {
    for (const [at, item] of queue) await work(item, at);
  };
  await Promise.all(Array.from({ length: 32 }, worker));
}

/** Whether the name can be used in a URL path. Very long names exceed the header size limit. */
export function isAddressable(name: string): boolean {
  return name.length <= 1_000 && /^[^\p{Surrogate}]+$/u.test(name) && !/(?:^|\/)\.{0,2}(?:\/|$)/.test(name);
}

/** @throws Failure if the JSON does not fit the schema */
export function parseReply<T>(path: string, text: string | undefined, schema: ZodType<T>): T | undefined {
  if (text === undefined) return undefined;
  const reply: Value = JSON.parse(text);
  const { data, error } = schema.safeParse(reply);
  if (!error) return data;
  const { path: at = [], message } = error.issues[0] ?? {};
  const parent = at.slice(0, -1).reduce<Value | undefined>((node, key) => Object(node)[key], reply);
  throw new Failure(`GET ${abridged(path)}: ${at.join('.')}: ${message} in ${abridged(toText(parent))}`);
}
