/** A program that reads much data, written once with Quorate's client and once with `etcd3`. */
import path from 'node:path';
import { pathToFileURL } from 'node:url';
import { Etcd3 } from 'etcd3';
import type { StandardSchema } from 'quorate';
import { silentLog } from '../../src/base/log.js';
import type { Store } from './row.js';

export interface Reader {
  put(key: string, json: string): Promise<unknown>;
  /** Resolves to the document's length. */
  get(key: string): Promise<number | undefined>;
  /** Resolves to the number of documents, once all are parsed. On etcd, it is a list. */
  bind(): Promise<number>;
  /** Resolves to the number of documents, once all have arrived. On etcd, it is a list. */
  view(): Promise<number>;
  /** The number of times that the client has left a member. */
  failovers(): number;
  close(): Promise<void>;
}

const namespace = 'bench';
/** Long enough for a client with the smallest window. Gets keep the default timeout. */
const patient = { timeoutMs: 120_000 };
const anyObject: StandardSchema<unknown, object> = {
  '~standard': { version: 1, vendor: 'bench', validate: (value) => ({ value: Object(value) }) },
};

/** Returns a function that opens a new client, which connects with its first call. */
export async function readersOf({ checkout }: Store, addresses: string[]): Promise<() => Reader> {
  if (checkout === undefined) return () => etcdReader(addresses);
  const library: typeof import('quorate') = await import(pathToFileURL(path.join(checkout, 'dist/lib/index.js')).href);
  return () => quorateReader(library, addresses);
}

function quorateReader({ connect }: typeof import('quorate'), addresses: string[]): Reader {
  let failovers = 0;
  const info = (_fields: unknown, message: string): void => {
    if (message === 'failed over to another member') failovers++;
  };
  const quorate = connect({ endpoints: addresses, log: { ...silentLog, info } });
  const { config } = quorate;
  return {
    put: (key, json) => config.put(`${namespace}/${key}`, json, { contentType: 'application/json' }),
    get: async (key) => (await config.get(`${namespace}/${key}`))?.text().length,
    async bind() {
      const binding = config.bind(namespace, '', anyObject);
      await binding.ready(patient);
      return Object.keys(binding.current).length;
    },
    async view() {
      const view = config.view({ namespace });
      await view.ready(patient);
      return view.current.size;
    },
    failovers: () => failovers,
    close: () => quorate.close(),
  };
}

function etcdReader(addresses: string[]): Reader {
  const etcd = new Etcd3({ hosts: addresses, grpcOptions: { 'grpc.max_receive_message_length': -1 } });
  const all = () => etcd.getAll().prefix(`${namespace}/`);
  return {
    put: (key, json) => etcd.put(`${namespace}/${key}`).value(json).exec(),
    get: async (key) => (await etcd.get(`${namespace}/${key}`).string())?.length,
    bind: async () => Object.keys(await all().json()).length,
    view: async () => Object.keys(await all().buffers()).length,
    failovers: () => 0,
    close: async () => etcd.close(),
  };
}
