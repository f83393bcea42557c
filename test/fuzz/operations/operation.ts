/** A valid request of some protocol, and the way to send any mutation of it. */
import type { Link } from '../link.js';
import { type Corruption, corrupt } from '../mutations.js';
import type { TargetGuard } from '../targets.js';
import { type Fields, fieldsOf, toJson, toText, type Value } from '../value.js';
import { decode, encode, rpcNamed, withDefaults } from '../wire/protobuf.js';

export interface Delivery {
  readonly link: Link;
  readonly guard: TargetGuard;
  readonly token: string | undefined;
  readonly corruption?: Corruption | undefined;
}

export interface Outcome {
  /** A request is withheld if it might make a member connect to something other than a mock. */
  readonly kind: 'accepted' | 'rejected' | 'withheld';
  readonly text: string;
}

export interface Traits {
  /** Sent unchanged first, to create what this request refers to. */
  readonly needs?: readonly Operation[];
  /** Placeholders for later requests, each the first group of a pattern in the reply. */
  readonly yields?: Readonly<Record<string, RegExp>>;
  /** The member may keep the request open. */
  readonly blocks?: boolean;
}

export interface Operation extends Traits {
  readonly name: string;
  /** `$n` is the number of the case; `$mock`, `$mockPort`, `$grpcMock` and `$grpcMockPort` are the check targets. */
  readonly sample: Fields;
  send(input: Fields, delivery: Delivery): Promise<Outcome>;
}

export const withheld: Outcome = { kind: 'withheld', text: '' };

/** The ID of the lease that every round creates first. The native API uses its hex form. */
export const lease = 0x7000_0001;

export interface BodyFormat {
  readonly contentType: string;
  write(body: Value): string;
}

export const jsonFormat: BodyFormat = { contentType: 'application/json', write: toJson };

/**
 * @param route such as `PUT /v1/kv/{key}`
 * @param sample has `query`, `headers`, `body`, and a field for each name in the route
 */
export function httpOperation(
  protocol: string,
  route: string,
  sample: Fields = {},
  { format = jsonFormat, ...traits }: Traits & { readonly format?: BodyFormat } = {},
): Operation {
  const [method = '', pattern = ''] = route.split(' ');
  return {
    ...traits,
    name: `${protocol} ${route}`,
    sample,
    async send(input, { link, guard, token, corruption }) {
      const body = input.body === undefined ? undefined : corrupt(Buffer.from(format.write(input.body)), corruption);
      if (!guard.allowsRequest({ ...input, body: parsed(body) })) return withheld;
      const query = Object.entries(fieldsOf(input.query)).map(([name, value]) => `${escaped(name)}=${escaped(value)}`);
      const path =
        pattern.replace(/\{(\w+)\}/g, (_all, name: string) => escaped(input[name])) +
        (query.length > 0 ? `?${query.join('&')}` : '');
      const headers = { ...(body && { 'content-type': format.contentType }), ...headersOf(input.headers) };
      const { status, text } = await link.http({ method, path, headers, body, blocks: traits.blocks }, token);
      return { kind: status < 400 ? 'accepted' : 'rejected', text: `${status} ${text}` };
    },
  };
}

/** @param method such as `etcdserverpb.KV/Put` */
export function grpcOperation(protocol: string, method: string, sample: Fields = {}, traits: Traits = {}): Operation {
  const rpc = rpcNamed(method);
  const blocks = traits.blocks ?? rpc.streams;
  return {
    ...traits,
    name: `${protocol} ${method}`,
    sample: withDefaults(rpc.request, sample),
    async send(input, { link, guard, token, corruption }) {
      const message = corrupt(encode(rpc.request, input), corruption);
      if (!guard.allowsRequest(decode(rpc.request, message))) return withheld;
      // The deadline ends reads that wait for a revision in the far future.
      const headers = { 'grpc-timeout': '3S' };
      const { code, details, messages } = await link.grpc({ rpc, message, headers, blocks }, token);
      return { kind: code === 0 ? 'accepted' : 'rejected', text: `${code} ${details} ${JSON.stringify(messages)}` };
    },
  };
}

export function parsed(body: Buffer | undefined): unknown {
  try {
    return JSON.parse(String(body));
  } catch {
    return undefined;
  }
}

/** Leaves `/` and `%` alone, to get extra segments and invalid escapes. */
function escaped(value: Value | undefined): string {
  return encodeURIComponent(Buffer.from(toText(value)).toString()).replace(/%2F|%25/g, decodeURIComponent);
}

/** Drops the names and characters that Node's client will not send. */
function headersOf(headers: Value | undefined): Record<string, string> {
  const entries = Object.entries(fieldsOf(headers)).filter(([name]) => /^[a-z][\w-]*$/i.test(name));
  return Object.fromEntries(entries.map(([name, value]) => [name, toText(value).replace(/[^ -~\x80-\xff]/g, '?')]));
}
