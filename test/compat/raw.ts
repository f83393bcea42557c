/** A gRPC client that uses only a release's .proto files, like a program in another language. */

import { readdirSync } from 'node:fs';
import { Client, credentials, Metadata } from '@grpc/grpc-js';
import { loadSync, type MethodDefinition } from '@grpc/proto-loader';
import { reportRepeat } from '../support/repeats.js';

const callMs = 60_000;
/** gRPC: CANCELLED. */
const cancelled = 1;
/** DEADLINE_EXCEEDED and UNAVAILABLE. On a busy host, members may respond late or hold an election. */
const busy = new Set([4, 14]);
const attempts = 10;
const options = {
  'grpc.max_receive_message_length': -1,
  'grpc.use_local_subchannel_pool': 1,
  'grpc.initial_reconnect_backoff_ms': 200,
  'grpc.max_reconnect_backoff_ms': 500,
};

/** Returns the relative paths of all .proto files under a directory. */
export function protoFiles(root: string): string[] {
  const all = readdirSync(root, { recursive: true, encoding: 'utf8' });
  return all.filter((file) => file.endsWith('.proto')).sort();
}

/** All methods of the released version, by names such as `etcdserverpb.KV/Put`. */
export class OldMethods {
  private readonly all = new Map<string, MethodDefinition<object, object>>();

  constructor(readonly root: string) {
    const includeDirs = [root];
    const formats = { keepCase: true, longs: String, enums: String, defaults: true, oneofs: true };
    for (const definition of Object.values(loadSync(protoFiles(root), { includeDirs, ...formats })))
      if (!('format' in definition))
        for (const method of Object.values(definition)) this.all.set(method.path.slice(1), method);
  }

  get names(): string[] {
    return [...this.all.keys()];
  }

  find(name: string): MethodDefinition<object, object> {
    const found = this.all.get(name);
    if (!found) throw new Error(`the release has no method ${name}`);
    return found;
  }
}

export interface CallOptions {
  readonly timeoutMs?: number;
}

export class Raw {
  private readonly client: Client;
  private readonly metadata: Metadata;

  constructor(
    private readonly methods: OldMethods,
    address: string,
    /** If true, calls wait for a connection instead of failing immediately. */
    waitForReady = true,
  ) {
    this.client = new Client(address, credentials.createInsecure(), options);
    this.metadata = new Metadata({ waitForReady });
  }

  /** Sends the token with every later request. */
  useToken(token: string): void {
    this.metadata.set('authorization', `Bearer ${token}`);
  }

  /** Makes a unary call. The caller declares the response type, because no types are generated from the old files. */
  call<Answer extends object>(name: string, request: object = {}, { timeoutMs = callMs }: CallOptions = {}) {
    const { path: at, requestSerialize, responseDeserialize } = this.methods.find(name);
    const deadline = { deadline: Date.now() + timeoutMs };
    return new Promise<Answer>((resolve, reject) => {
      const decode = (bytes: Buffer) => responseDeserialize(bytes) as Answer;
      this.client.makeUnaryRequest(
        at,
        requestSerialize,
        decode,
        request,
        this.metadata,
        deadline,
        (error, response) => {
          if (error) reject(error);
          else if (response) resolve(response);
        },
      );
    });
  }

  /** Like call(), but retries transient errors. Use it only for idempotent requests. */
  async callWithRetry<Answer extends object>(name: string, request: object = {}): Promise<Answer> {
    for (let attempt = 1; ; attempt++) {
      try {
        return await this.call<Answer>(name, request);
      } catch (error) {
        const code = error instanceof Error && 'code' in error ? Number(error.code) : undefined;
        if (code === undefined || !busy.has(code) || attempt === attempts) throw error;
        reportRepeat(name, String(error));
      }
    }
  }

  /** Sends one message and collects responses until the stream ends or `enough` returns true. */
  stream<Answer extends object>(
    name: string,
    request: object,
    enough: (responses: readonly Answer[]) => boolean,
    { timeoutMs = callMs }: CallOptions = {},
  ): Promise<Answer[]> {
    const { path: at, requestSerialize, responseDeserialize, requestStream } = this.methods.find(name);
    const deadline = { deadline: Date.now() + timeoutMs };
    const decode = (bytes: Buffer) => responseDeserialize(bytes) as Answer;
    const both = requestStream
      ? this.client.makeBidiStreamRequest(at, requestSerialize, decode, this.metadata, deadline)
      : undefined;
    both?.write(request);
    const call =
      both ?? this.client.makeServerStreamRequest(at, requestSerialize, decode, request, this.metadata, deadline);
    return new Promise((resolve, reject) => {
      const responses: Answer[] = [];
      call.on('data', (response: Answer) => {
        responses.push(response);
        if (!enough(responses)) return;
        resolve(responses);
        call.cancel();
      });
      call.on('end', () => resolve(responses));
      call.on('error', (error: Error & { code?: number }) => {
        if (error.code === cancelled) resolve(responses);
        else reject(error);
      });
    });
  }

  close(): void {
    this.client.close();
  }
}

/** Returns the files that users generate clients from. Nacos and xDS clients come with their own definitions. */
export function publicProtoFiles(directory: string): string[] {
  return protoFiles(directory).filter((file) => !/^(quorate\/internal|nacos|xds)\//.test(file));
}

/** Returns the value of a raw key. */
export async function valueAt(raw: Raw, key: string): Promise<string | undefined> {
  const range = { key: Buffer.from(key) };
  const { kvs } = await raw.callWithRetry<{ kvs: { value: Buffer }[] }>('etcdserverpb.KV/Range', range);
  return kvs[0]?.value.toString();
}
