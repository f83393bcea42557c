/** Two real clusters with their own users, and for each test a namespace and replicas in this process. */

import { afterAll, test as base, beforeAll } from 'vitest';
import { present } from '../../../src/base/assert.js';
import { silentLog } from '../../../src/base/log.js';
import { connect, type Instance, type InstanceData, type QuorateClient } from '../../../src/client/index.js';
import { parsePattern } from '../../../src/core/model/service-pattern.js';
import { runSync, type SyncOptions } from '../../../src/programs/region/sync.js';
import { runCli } from '../../cli/run-cli.js';
import { TestCluster, type TestClusterOptions } from '../../support/cluster.js';
import { freePort } from '../../support/ports.js';
import { until } from '../../support/until.js';

const root = { user: 'root', password: 'a long password' };
export const never = 3_600_000;

/** All regions have the same cluster name, and therefore the same cluster ID. */
export class Region {
  readonly admin: QuorateClient;
  private operators = 0;

  private constructor(
    readonly cluster: TestCluster,
    readonly hasUsers: boolean,
  ) {
    this.admin = connect({ endpoints: cluster.endpoints, ...(hasUsers && root), timeoutMs: 30_000 });
  }

  static async start({ hasUsers = true, ...options }: TestClusterOptions & { hasUsers?: boolean } = {}) {
    const cluster = await TestCluster.start({ members: 1, ...options });
    if (hasUsers) await cluster.client().auth.enable(root.user, root.password);
    return new Region(cluster, hasUsers);
  }

  /** Creates a user and a role of this name, and returns the options to connect as that user. */
  async account(name: string, grants: string[]): Promise<{ endpoints: string[]; token?: string }> {
    const { endpoints } = this.cluster;
    if (!this.hasUsers) return { endpoints };
    await this.admin.auth.addRole(name, grants);
    await this.admin.auth.addUser(name, { roles: [name] });
    return {
      endpoints,
      token: (await this.admin.auth.createToken('sync', { user: name, ...(grants.includes('admin') && { grants }) }))
        .secret,
    };
  }

  /** Runs the CLI as a new user. */
  async quorate(line: string, grants = ['admin']) {
    const { endpoints, token } = await this.account(`operator-${++this.operators}`, grants);
    return runCli(line, { endpoints, token });
  }

  async stop(): Promise<void> {
    await this.admin.close();
    await this.cluster.stop();
  }
}

/** One namespace in one region. Instances have no checks, so nothing connects to their addresses. */
export class Side {
  private static ports = 0;
  private readonly ports = new Map<string, number>();

  constructor(
    readonly region: Region,
    readonly namespace: string,
  ) {}

  get registry() {
    return this.region.admin.registry;
  }

  ref(id: string, service = 'pay') {
    return { namespace: this.namespace, service, id };
  }

  add(id: string, fields: Partial<InstanceData> = {}, ttlMs = never) {
    const port = this.ports.get(id) ?? ++Side.ports;
    this.ports.set(id, port);
    return this.registry.grant({ ...this.ref(id), address: '127.0.0.1', port, ...fields }, { ttlMs });
  }

  set(id: string, status: Instance['status']) {
    return this.registry.setStatus(this.ref(id), status);
  }

  async copies(service = 'pay'): Promise<Instance[]> {
    return (await this.registry.listInstances(this.namespace, service)).filter(({ origin }) => origin);
  }

  /** Returns entries such as `a UP`, with the IDs of the originals. */
  async listed(service = 'pay'): Promise<string[]> {
    return (await this.copies(service)).map(({ id, status }) => `${id.replace(/^[^.]*\./, '')} ${status}`);
  }

  /** Records the changes of copies from now on, as `a UP`, `a DRAINING` or `a removed`. */
  async history(): Promise<string[]> {
    const entries: string[] = [];
    const events = this.registry.watch({ namespace: this.namespace })[Symbol.asyncIterator]();
    await events.next();
    const note = (id: string, state: string) => id.includes('.') && entries.push(`${id.split('.')[1]} ${state}`);
    const follow = async () => {
      for (let next = await events.next(); !next.done; next = await events.next()) {
        if (next.value.kind !== 'changes') continue;
        for (const { id, status } of next.value.updated) note(id, status);
        for (const { id } of next.value.removed) note(id, 'removed');
      }
    };
    follow().catch(() => {});
    return entries;
  }

  /** Starts a caller that acknowledges no change until the returned function is called. */
  async slowCaller(): Promise<() => void> {
    const watch = this.registry.watch({ namespace: this.namespace, services: ['pay'], subscriber: this.namespace });
    const events = watch[Symbol.asyncIterator]();
    await events.next();
    const follow = async () => {
      while (!(await events.next()).done);
    };
    return () => void follow().catch(() => {});
  }
}

let syncs = 0;

/** A sync from `eu` to `us`, whose users have the least permissions that the manual lists. */
export class Sync {
  readonly name = `eu${++syncs}`;
  readonly us: Side;
  readonly eu: Side;
  private readonly stops: (() => Promise<unknown>)[] = [];
  private replicas = 0;

  constructor(us: Region, eu: Region, namespace = `n${syncs}`) {
    this.us = new Side(us, namespace);
    this.eu = new Side(eu, namespace);
  }

  patterns(...services: string[]) {
    return services.map((each) => present(parsePattern(`${this.us.namespace}/${each}`), 'the pattern is valid'));
  }

  /** Starts a replica, with its own user in both regions. */
  async launch({ timing, ...options }: Partial<SyncOptions> = {}, prefix = 'pay') {
    const { name, us, eu } = this;
    const user = `${name}-${++this.replicas}`;
    const services = `${us.namespace}/${prefix}*`;
    const cluster = await us.region.account(user, [
      `service register ${services}`,
      `service register quorate-sync/${name}`,
    ]);
    const source = await eu.region.account(user, [`service read ${services}`]);
    const port = await freePort();
    const interrupt = new AbortController();
    const messages: string[] = [];
    const note = (fields: object, message: string) => void messages.push(`${message} ${JSON.stringify(fields)}`);
    const ended = runSync(
      {
        name,
        patterns: this.patterns(`${prefix}*`),
        cluster,
        source: { ...source, context: 'eu' },
        listen: { host: '127.0.0.1', port },
        timing: { failbackMs: 0, probeMs: 250, renewMs: 250, tickMs: 25, evacuationMs: 100, ...timing },
        ...options,
      },
      { ...silentLog, info: note, warn: note },
      interrupt.signal,
    );
    const stop = () => {
      interrupt.abort();
      return ended.catch(() => {});
    };
    ended.catch(() => {});
    this.stops.push(stop);
    const get = (path: string) => fetch(`http://127.0.0.1:${port}${path}`);
    return {
      user,
      ended,
      stop,
      get,
      messages,
      logs: (text: string) => until(`the replica logs "${text}"`, () => messages.find((each) => each.includes(text))),
      /** As after a crash, the replica writes nothing more, and its registration stays until it expires. */
      crash: () => us.region.admin.auth.deleteUser(user),
      async metric(series: string): Promise<number> {
        const lines = (await (await get('/metrics')).text()).split('\n');
        return Number(lines.find((line) => line.startsWith(`quorate_region_sync_${series} `))?.split(' ')[1]);
      },
    };
  }

  /** Like `launch`, but waits until the replica has registered. */
  async start(...args: Parameters<Sync['launch']>) {
    const replica = await this.launch(...args);
    let hasEnded = false;
    const ended = replica.ended.finally(() => {
      hasEnded = true;
    });
    const isStarted = () => hasEnded || replica.messages.some((each) => each.includes('the sync has started'));
    await Promise.race([ended, until('the replica has started', isStarted)]);
    return replica;
  }

  /** Waits until a new service has failed over, by which time the sync has seen the earlier changes. */
  async settle(): Promise<void> {
    const service = `pay-marker${++this.replicas}`;
    await this.eu.add('marker', { service });
    await until('the sync has caught up', async () => (await this.us.copies(service)).length === 1);
  }

  async close(): Promise<void> {
    await Promise.all(this.stops.map((stop) => stop()));
  }
}

let regions: readonly [Region, Region];

export function useRegions(options?: Parameters<typeof Region.start>[0]): void {
  beforeAll(async () => {
    regions = await Promise.all([Region.start(options), Region.start(options)]);
  });
  afterAll(async () => {
    await Promise.all(regions?.map((region) => region.stop()) ?? []);
  });
}

export const test = base.extend<{ sync: Sync }>({
  sync: async ({ task: _ }, use) => {
    const sync = new Sync(...regions);
    await use(sync);
    await sync.close();
  },
});
