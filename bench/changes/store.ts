/** A member with as many instances, documents and keys as the size says. The first of each are read, the last written. */
import { kvService } from '../../src/wire/proto/gen/etcd.js';
import { configService, registryService } from '../../src/wire/proto/gen/quorate.js';
import { call } from '../driver/ask.js';
import { Connection } from '../driver/connection.js';
import { inParallel } from '../in-parallel.js';
import { type Member, startMember } from './servers.js';

export const namespace = 'default';
export const instancesPerService = 10;

export class Store {
  private changes = 0;

  private constructor(
    readonly member: Member,
    readonly connection: Connection,
    private readonly size: number,
  ) {}

  /** Starts a member that serves every protocol. */
  static async start(checkout: string, size: number): Promise<Store> {
    const settings = 'apollo: { enabled: true }';
    const member = await startMember({ checkout, settings, listeners: ['dns', 'nacos', 'xds'] });
    return new Store(member, await Connection.open(member.client), size);
  }

  /** Writes the same three things every time. */
  async change(): Promise<void> {
    await Promise.all(this.write(this.size - 1, ++this.changes));
  }

  fill(): Promise<void> {
    return inParallel(this.size, 64, async (n) => void (await Promise.all(this.write(n, 0))));
  }

  /** Registers instance `n`. Each has its own loopback address. */
  register(n: number, version: number): Promise<unknown> {
    const service = `s${Math.floor(n / instancesPerService)}`;
    const address = `127.1.${Math.floor(n / 250)}.${1 + (n % 250)}`;
    const instance = { namespace, service, id: `i${n}`, address, port: 1_000 + version };
    return call(this.connection, registryService.register, { instance, ttlMs: 3_600_000 });
  }

  private write(n: number, version: number): Promise<unknown>[] {
    const [group, item] = [Math.floor(n / instancesPerService), n % instancesPerService];
    const value = Buffer.from(`version=${version}\n`);
    return [
      this.register(n, version),
      call(this.connection, configService.put, { namespace, key: `app${group}/d${item}.properties`, value }),
      call(this.connection, kvService.put, { key: Buffer.from(`/data/${group}/${item}`), value }),
    ];
  }

  async stop(): Promise<void> {
    this.connection.close();
    await this.member.stop();
  }
}
