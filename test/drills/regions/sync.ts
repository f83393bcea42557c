/** The two replicas of one `quorate region sync`, set up as the guide says. */
import type { ChildProcess } from 'node:child_process';
import { copyFileSync } from 'node:fs';
import path from 'node:path';
import { present } from '../../../src/base/assert.js';
import { freePort } from '../../../src/testing/index.js';
import { collect, launch, stop } from '../../compat/processes.js';
import { httpGet } from '../../support/http-get.js';
import type { Site } from '../site.js';
import { cli, commandsOf, forServices, Shell, swapped } from './guide.js';
import type { Network, RegionCluster } from './network.js';

/** The part of `region status --json` that the drill reads. */
interface SyncStatus {
  readonly name: string;
  readonly lastContactAtMs: number | null;
  readonly services: readonly { readonly service: string; readonly state: string }[];
}

interface Replica {
  readonly launcher: readonly string[];
  readonly listen: string;
  child?: ChildProcess;
}

export interface SyncOptions {
  readonly network: Network;
  readonly operator: Shell;
  /** The region in which it runs. */
  readonly site: Site<RegionCluster>;
  readonly name: string;
  readonly patterns: readonly string[];
}

const heading = 'Fail services over';

export class Sync {
  private readonly replicas: Replica[] = [];
  private readonly logs: (() => string)[] = [];
  private readonly host: Shell;
  private command = '';

  private constructor(private readonly options: SyncOptions) {
    this.host = new Shell(path.join(options.site.cluster.directory, `sync-${options.name}`), options.network);
  }

  static async start(options: SyncOptions): Promise<Sync> {
    const sync = new Sync(options);
    await sync.prepare();
    await sync.startAll();
    return sync;
  }

  get log(): string {
    return this.logs.map((log) => log()).join('');
  }

  async status(): Promise<SyncStatus> {
    const { operator, site, name } = this.options;
    const output = await operator.type(`quorate region status --json --context ${site.cluster.name}`);
    const { syncs, stopped }: Record<'syncs' | 'stopped', SyncStatus[]> = JSON.parse(output);
    return present(
      [...syncs, ...stopped].find((sync) => sync.name === name),
      `the status lists ${name}`,
    );
  }

  async startAll(): Promise<void> {
    await Promise.all(this.replicas.map((replica) => this.startReplica(replica)));
    await this.active();
  }

  async killAll(): Promise<void> {
    await Promise.all(this.replicas.map(({ child }) => stop(present(child, 'the replica was started'), 'SIGKILL')));
  }

  /** Kills the active replica, and starts it again once the other has taken over. */
  async killActive(): Promise<void> {
    const replica = await this.active();
    await stop(present(replica.child, 'the replica was started'), 'SIGKILL');
    await this.active();
    await this.startReplica(replica);
  }

  private async prepare(): Promise<void> {
    const { operator, site, name, patterns } = this.options;
    const adapted = (n: number) => {
      // A region can have several syncs, each with its own name and users.
      const text = commandsOf(heading, n)
        .replace(/(?<=--name |quorate-sync\/)eu|eu(?=-sync)|us(?=-reader)/g, 'NAME')
        .replace(/(source|local)\.token/g, 'NAME-$&');
      return forServices(site.cluster.name === 'us' ? text : swapped(text), patterns).replaceAll('NAME', name);
    };
    await operator.type(adapted(0));
    for (const token of [`${name}-source.token`, `${name}-local.token`])
      copyFileSync(operator.file(token), this.host.file(token));
    const lines = adapted(1).trim().split('\n');
    this.command = present(lines.pop(), 'the block ends with the sync').replace('quorate', cli);
    await this.host.type(lines.join('\n'));
    for (const { address, launcher } of site.cluster.syncHosts)
      this.replicas.push({ launcher, listen: `${address}:${await freePort()}` });
  }

  private async startReplica(replica: Replica): Promise<void> {
    const { site } = this.options;
    const { launcher, listen } = replica;
    const child = launch([...launcher, 'bash', '-c', `exec ${this.command} --listen ${listen} 2>&1`], {
      env: this.host.env,
      stdio: ['ignore', 'pipe', 'ignore'],
    });
    const log = collect(child.stdout);
    replica.child = child;
    this.logs.push(log);
    site.adopt(child, log);
    await site.until(`${listen} is ready`, () => httpGet(`http://${listen}/readyz`).then(Boolean, () => false));
  }

  private async active(): Promise<Replica> {
    let found: Replica | undefined;
    await this.options.site.until('a replica is active', async () => {
      for (const replica of this.replicas) {
        const metrics = await httpGet(`http://${replica.listen}/metrics`).catch(String);
        if (/^quorate_region_sync_active 1$/m.test(metrics)) found = replica;
      }
      return found !== undefined;
    });
    return present(found, 'the wait has ended');
  }
}
