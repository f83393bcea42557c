/** What a service asks of its store, written once with Quorate's client and once with `etcd3`. */
import { randomUUID } from 'node:crypto';
import { Etcd3 } from 'etcd3';
import { connect } from 'quorate';

export interface Instance {
  readonly service: string;
  readonly id: string;
  readonly address: string;
  readonly port: number;
  readonly zone: string;
  readonly metadata: Readonly<Record<string, string>>;
}

export interface Client {
  put(key: string, value: string): Promise<unknown>;
  get(key: string): Promise<string | undefined>;
  /** Registers an instance with a lease of its own. */
  register(instance: Instance): Promise<unknown>;
  list(service: string, zone?: string): Promise<readonly unknown[]>;
  /** Resolves once the watch is established. It ends when the client is closed. */
  watch(service: string, onRegistered: (id: string) => void): Promise<void>;
  /** The same with HTTP polls, as the Python, Go and Java libraries make them. On etcd, it is a watch. */
  poll(service: string, onRegistered: (id: string) => void): Promise<void>;
  close(): Promise<void>;
}

interface PolledList {
  readonly tag: string;
  readonly instances: readonly { readonly id: string }[];
}

const namespace = 'bench';
/** Longer than any row runs, so that no keep-alive is needed. */
const ttlSeconds = 3_600;

export function quorateClient(address: string): Client {
  const quorate = connect({ endpoints: address });
  const { config, registry } = quorate;
  const polls = new AbortController();
  return {
    put: (key, value) => config.put(`${namespace}/${key}`, value),
    get: async (key) => (await config.get(`${namespace}/${key}`))?.text(),
    register: (instance) => registry.grant({ namespace, ...instance }, { ttlMs: 1_000 * ttlSeconds }),
    list: (service, zone) => registry.listInstances(namespace, service, zone === undefined ? {} : { zones: [zone] }),
    watch: (service, onRegistered) =>
      new Promise((resolve, reject) => {
        const follow = async (): Promise<void> => {
          for await (const event of registry.watch({ namespace, services: [service] })) {
            if (event.kind === 'snapshot') resolve();
            if (event.kind === 'changes') for (const { id } of event.updated) onRegistered(id);
          }
        };
        follow().catch(reject);
      }),
    async poll(service, onRegistered) {
      const lists = polledLists(address, `${namespace}/${service}`, polls.signal);
      const known = new Set<string>();
      const follow = async (): Promise<void> => {
        for await (const { instances } of lists)
          for (const { id } of instances.filter(({ id }) => !known.has(id))) {
            known.add(id);
            onRegistered(id);
          }
      };
      await lists.next();
      follow().catch((error: unknown) => polls.signal.aborted || Promise.reject(error));
    },
    close() {
      polls.abort();
      return quorate.close();
    },
  };
}

async function* polledLists(address: string, name: string, signal: AbortSignal): AsyncGenerator<PolledList> {
  const url = `http://${address}/api/v1/processes/${randomUUID()}/poll`;
  let tag: string | undefined;
  for (;;) {
    const body = JSON.stringify({ consumer: 'bench', services: [{ name, tag }], waitMs: 30_000 });
    const response = await fetch(url, { method: 'POST', body, signal: AbortSignal.any([signal]) });
    if (!response.ok) throw new Error(await response.text());
    const [list] = ((await response.json()) as { services: PolledList[] }).services;
    tag = list?.tag ?? tag;
    if (list) yield list;
  }
}

export function etcdClient(address: string): Client {
  const etcd = new Etcd3({ hosts: address });
  const prefixOf = (service: string): string => `services/${namespace}/${service}/`;
  const watch: Client['watch'] = async (service, onRegistered) => {
    const watcher = await etcd.watch().prefix(prefixOf(service)).create();
    watcher.on('put', ({ value }) => onRegistered((JSON.parse(value.toString()) as Instance).id));
  };
  return {
    put: (key, value) => etcd.put(`config/${namespace}/${key}`).value(value).exec(),
    get: async (key) => (await etcd.get(`config/${namespace}/${key}`).string()) ?? undefined,
    async register(instance) {
      const { ID } = await etcd.leaseClient.leaseGrant({ TTL: ttlSeconds });
      const key = prefixOf(instance.service) + instance.id;
      return etcd.put(key).value(JSON.stringify(instance)).lease(ID).exec();
    },
    async list(service, zone) {
      const all = Object.values(await etcd.getAll().prefix(prefixOf(service)).json()) as Instance[];
      // etcd cannot filter by value.
      return zone === undefined ? all : all.filter((instance) => instance.zone === zone);
    },
    watch,
    poll: watch,
    close: async () => etcd.close(),
  };
}
