/** Bursts of writes, and the record of those that were acknowledged. */
import { setTimeout as pause } from 'node:timers/promises';
import { present } from '../../src/base/assert.js';
import { type ProtocolName, Protocols } from './protocols.js';
import type { Site } from './site.js';

export interface Burst {
  readonly protocol: ProtocolName;
  readonly bytes: number;
  readonly count: number;
  readonly atOnce: number;
  /** Defaults to each running member in turn. */
  readonly member?: string;
}

interface Written {
  readonly protocol: ProtocolName;
  readonly key: string;
  readonly bytes: number;
}

const valueFor = ({ key, bytes }: Written): string => Buffer.alloc(bytes, `${key};`).toString();
/** Without a growing delay, the retries alone would use up the CPU time of a small host. */
const backoff = { firstMs: 500, maxMs: 8_000 };

export class Load {
  readonly setbacks = { rejected: 0, unavailable: 0 };
  readonly acknowledged: Written[] = [];
  private readonly members: ReadonlyMap<string, Protocols>;
  private keys = 0;
  private turns = 0;
  private isClosed = false;

  constructor(private readonly site: Site) {
    this.members = new Map(site.names.map((name) => [name, new Protocols(site.cluster, name)]));
  }

  /** Runs the bursts at the same time, until every write is acknowledged. */
  async run(...bursts: Burst[]): Promise<void> {
    await Promise.all(
      bursts.map((burst) => {
        const writes = Array.from({ length: burst.count }, () => this.newWrite(burst));
        return inParallel(writes, burst.atOnce, (write) => this.persist(write, burst.member));
      }),
    );
  }

  /** Sends all writes of a burst at once, and retries none. */
  async attempt(burst: Omit<Burst, 'atOnce'>): Promise<void> {
    await Promise.all(Array.from({ length: burst.count }, () => this.write(this.newWrite(burst), burst.member)));
  }

  /** Returns the protocols in which a member does not accept a write of this size at the first attempt. */
  async rejecting(member: string, bytes: number): Promise<ProtocolName[]> {
    const rejecting: ProtocolName[] = [];
    for (const protocol of ['documents', 'etcd', 'gateway', 'consul'] as const)
      if (!(await this.write(this.newWrite({ protocol, bytes }), member))) rejecting.push(protocol);
    return rejecting;
  }

  /** Returns the keys of the acknowledged writes that do not read back. */
  async lost(): Promise<string[]> {
    const lost: string[] = [];
    await inParallel(this.acknowledged, 6, async (written) => {
      const value = await this.at(undefined).byName[written.protocol].read(written.key);
      if (value !== valueFor(written)) lost.push(written.key);
    });
    return lost;
  }

  close(): void {
    this.isClosed = true;
    for (const protocols of this.members.values()) protocols.close();
  }

  private newWrite({ protocol, bytes }: Pick<Burst, 'protocol' | 'bytes'>): Written {
    return { protocol, key: `${protocol}/${this.keys++}`, bytes };
  }

  private async persist(write: Written, member: string | undefined): Promise<void> {
    for (let ms = backoff.firstMs; !this.isClosed; ms = Math.min(2 * ms, backoff.maxMs)) {
      if (await this.write(write, member)) return;
      await pause(ms * (0.5 + Math.random()));
    }
  }

  private async write(write: Written, member: string | undefined): Promise<boolean> {
    const setback = await this.at(member).byName[write.protocol].write(write.key, valueFor(write));
    if (setback) this.setbacks[setback]++;
    else this.acknowledged.push(write);
    return !setback;
  }

  at(member: string | undefined): Protocols {
    const { running } = this.site;
    const name = member !== undefined && running.includes(member) ? member : running[this.turns++ % running.length];
    return present(this.members.get(name ?? ''), 'a member is running');
  }
}

async function inParallel<T>(items: readonly T[], atOnce: number, work: (item: T) => Promise<void>): Promise<void> {
  const remaining = items.values();
  const worker = async (): Promise<void> => {
    for (const item of remaining) await work(item);
  };
  await Promise.all(Array.from({ length: atOnce }, worker));
}
