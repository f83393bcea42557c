/** What a service asks of its store, written once with Quorate's client and once with `etcd3`. */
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
  close(): Promise<void>;
}

const namespace = 'bench';
/** Longer than any row runs, so that no keep-alive is needed. */
const ttlSeconds = 3_600;

export function quorateClient(address: string): Client {
  const quorate = connect({ endpoints: address });
  const { config, registry } = quorate;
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
    close: () => quorate.close(),
  };
}

export function etcdClient(address: string): Client {
  const etcd = new Etcd3({ hosts: address });
  const prefixOf = (service: string): string => `services/${namespace}/${service}/`;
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
    async watch(service, onRegistered) {
      const watcher = await etcd.watch().prefix(prefixOf(service)).create();
      watcher.on('put', ({ value }) => onRegistered((JSON.parse(value.toString()) as Instance).id));
    },
    close: async () => etcd.close(),
  };
}
