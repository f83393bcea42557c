/**
 * Seeded operator mistakes with two clusters of one name. The checks look only at the keys that each directory holds,
 * and at which members stop.
 */
import { expect, it, onTestFinished } from 'vitest';
import { seededRandom } from '../../../src/base/random.js';
import { chosenSeeds, noteSeed, seedRange } from '../../support/seeds.js';
import { freezeTime } from '../../support/virtual-time.js';
import { Directory, electionTicks, type Host, World } from './world.js';

const seeds = chosenSeeds(seedRange(1, 16));

class Operator {
  readonly steps: string[] = [];
  private readonly directories = new Set<Directory>();
  private readonly histories = new Set<number>();

  constructor(
    private readonly world: World,
    private readonly sites: readonly (readonly Host[])[],
  ) {}

  private below(count: number): number {
    return Math.floor(this.world.random() * count);
  }

  private shuffled<T>(items: readonly T[]): T[] {
    return items
      .map((item) => ({ item, rank: this.world.random() }))
      .sort((a, b) => a.rank - b.rank)
      .map(({ item }) => item);
  }

  /** Starts hosts in any order: together, or so far apart that the first ones elect a leader and take writes. Some load slowly. */
  async start(hosts: readonly Host[]): Promise<void> {
    for (const host of this.shuffled(hosts)) {
      await host.start({ loadTicks: [0, 0, 0, 0, 5, 6 * electionTicks][this.below(6)] ?? 0 });
      await this.work([0, 0, 0, 1, 3, 2 * electionTicks, 6 * electionTicks][this.below(7)] ?? 0);
    }
    await this.work(Math.max(0, ...hosts.map(({ loading }) => loading?.ticks ?? 0)));
  }

  private async stop(hosts: readonly Host[]): Promise<void> {
    for (const host of hosts) {
      await host.stop(this.below(3) === 0 ? 'by a power failure' : 'cleanly');
      host.exit = undefined;
    }
  }

  async work(ticks: number): Promise<void> {
    for (let done = 0; done < ticks; done++) {
      if (done % 5 === 0) this.shuffled(this.world.hosts.filter(({ replica }) => replica))[0]?.write();
      await this.world.tick();
      await this.check();
    }
  }

  async makeMistake(): Promise<void> {
    const [site = [], other = []] = this.shuffled(this.sites);
    const listed = site.filter((host) => host.list.includes(host));
    const some = this.shuffled(listed).slice(0, 1 + this.below(2));
    const twinOf = (host: Host) => other[site.indexOf(host)] ?? host;
    const mistakes = {
      'edit the list': async () => {
        const list = site.slice(0, [1, 2, 3, 5, 7][this.below(5)]);
        const restarted = list.filter(({ replica }) => !replica || this.below(2) === 0);
        await this.stop(restarted);
        for (const host of list) host.list = list;
        await this.start(restarted);
      },
      'join members': async () => {
        const [via] = listed.filter(({ replica }) => replica?.status().leader);
        const added = site.filter((host) => !listed.includes(host)).slice(0, 2);
        for (const host of added) {
          if (!via || !(await host.join(via))) return;
          await this.work(electionTicks);
          // It is then listed in its own settings, and perhaps in everyone's.
          const list = [...new Set([...via.list, host])];
          for (const each of this.below(2) === 0 ? list : [host]) each.list = list;
        }
        const lost = this.shuffled([...listed, ...added]).slice(0, this.below(3));
        await this.stop([...listed, ...added]);
        for (const host of lost) host.directory = new Directory(host.info.name);
        await this.start([...listed, ...added]);
      },
      'lose directories': async () => {
        await this.stop(this.below(2) === 0 ? listed : some);
        for (const host of some) host.directory = new Directory(host.info.name);
        await this.start(listed);
      },
      'lose all directories but one': async () => {
        const [survivor, ...lost] = this.shuffled(listed);
        await this.stop(listed);
        for (const host of lost) {
          host.directory = new Directory(host.info.name);
          await host.start();
        }
        await this.work(this.below(4) * electionTicks);
        await this.start(survivor ? [survivor] : []);
      },
      'swap directories': async () => {
        const hosts = [...some, ...some.map(twinOf)];
        await this.stop(hosts);
        for (const host of some) [host.directory, twinOf(host).directory] = [twinOf(host).directory, host.directory];
        await this.start(hosts.filter((host) => host.list.includes(host)));
      },
      'use an old copy': async () => {
        const [host] = some;
        if (!host || !this.isWhole(host, listed)) return;
        await host.stop();
        const copy = host.directory.copy();
        await host.start();
        await this.work(2 * electionTicks);
        const target = this.below(2) === 0 || !twinOf(host).list.includes(twinOf(host)) ? host : twinOf(host);
        // Within one history, a copy can hold the only record of a write unless every other member has it too.
        await this.world.tick(electionTicks);
        if (!this.isWhole(host, listed)) return;
        await this.stop([host, target]);
        host.directory = new Directory(host.info.name);
        target.directory = copy;
        await this.start([target]);
      },
      'use wrong addresses': async () => {
        await this.stop(some);
        for (const host of some) {
          host.list = host.list.map((each) => (each !== host && this.below(2) === 0 ? twinOf(each) : each));
          if (this.below(3) === 0) host.directory = new Directory(host.info.name);
        }
        await this.start(some);
      },
    };
    const [[name, make] = []] = this.shuffled(Object.entries(mistakes));
    this.steps.push(`${name}: ${some.map(({ label }) => label).join(' ')}`);
    await make?.();
    await this.work(4 * electionTicks);
  }

  /** True if the host's cluster has three or more members, which all run on these hosts and have the same data. */
  private isWhole({ replica, directory }: Host, hosts: readonly Host[]): boolean {
    const same = hosts.filter(
      (each) => each.replica?.isBehind === false && `${each.directory.keys}` === `${directory.keys}`,
    );
    return directory.keys.length > 0 && same.length >= 3 && same.length === replica?.members.length;
  }

  private async check(): Promise<void> {
    const { world, directories } = this;
    expect(world.crashes).toEqual([]);
    for (const host of world.hosts) {
      const { directory, replica, exit, label } = host;
      const [before, { historyId }] = [directory.keys, directory];
      host.observe();
      this.checkBootstrap(host);
      directories.add(directory);
      if (historyId === undefined && directory.historyId !== undefined) await this.retireTwins(host);
      if (exit && !directory.isOldCopy && directory.keys.length > 0 && exit !== 'unrecoverable')
        throw new Error(`${label} has data, and stopped as ${exit}`);
      if (!replica || before.length === directory.keys.length) continue;
      for (const { keys } of directories) {
        const length = Math.min(keys.length, directory.keys.length);
        const isPrefix = `${keys.slice(0, length)}` === `${directory.keys.slice(0, length)}`;
        if (!isPrefix && keys.some((key) => directory.keys.includes(key)))
          throw new Error(`${label} has mixed two histories: ${directory.keys} against ${keys}`);
      }
    }
  }

  /** A first leader must have run at a time when each listed member ran without data. */
  private checkBootstrap({ replica, label, startedAt, list }: Host): void {
    const historyId = replica?.peerStatus.history?.id;
    if (replica?.status().role !== 'leader' || !historyId || this.histories.has(historyId)) return;
    this.histories.add(historyId);
    for (const host of list)
      if (hasOtherData(host, historyId) && host.emptyUntil < startedAt)
        throw new Error(`${label} has started an empty cluster beside ${host.label}, which has data`);
  }

  /** A directory that has caught up in a member's place makes that member's earlier directory an outdated copy. */
  private async retireTwins({ directory }: Host): Promise<void> {
    for (const host of this.world.hosts) {
      const { name, historyId } = host.directory;
      if (host.directory === directory || name !== directory.name || historyId !== directory.historyId) continue;
      await host.stop();
      host.exit = undefined;
      host.directory = new Directory(name);
    }
  }

  async expectNothingLost(): Promise<void> {
    for (const host of this.world.hosts) {
      await host.stop();
      const { held, keys } = host.directory;
      expect(
        [...held].filter((key) => !keys.includes(key)),
        host.label,
      ).toEqual([]);
    }
  }
}

function hasOtherData({ directory }: Host, historyId: number): boolean {
  return directory.keys.length > 0 && directory.historyId !== historyId;
}

it.each(seeds)('no member mixes histories, crashes or loses data, with seed %i', async (seed) => {
  noteSeed(seed);
  freezeTime();
  const random = seededRandom(seed);
  const world = new World(random, random() < 0.5 ? 0 : 2 ** 20);
  onTestFinished(() => world.stop());
  const size = () => [1, 3, 3, 3, 5][Math.floor(random() * 5)];
  const sites = [await world.site('production', 7, size()), await world.site('staging', 7, size())];
  const operator = new Operator(world, sites);
  try {
    await operator.start(world.hosts.filter((host) => host.list.includes(host)));
    await operator.work(4 * electionTicks);
    for (let mistakes = 0; mistakes < 3; mistakes++) await operator.makeMistake();
    await operator.expectNothingLost();
    expect(world.acknowledged.size).toBeGreaterThan(0);
  } catch (cause) {
    throw new Error(`after these steps: ${operator.steps.join('; ')}`, { cause });
  }
});
