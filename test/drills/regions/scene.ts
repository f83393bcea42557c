/** One event's service in both regions, and the verdicts on its consumers. */
import { Serial } from '../../../src/base/async/serial.js';
import { until } from '../../../src/testing/index.js';
import type { Caller } from '../discovery/caller.js';
import { Fleet, type Host } from '../discovery/fleet.js';
import type { Outcome } from '../discovery/programs/consume.js';
import type { Verdict } from '../drill.js';
import type { Site } from '../site.js';
import type { Shell } from './guide.js';
import type { Network, RegionCluster, RegionName } from './network.js';
import type { Sync } from './sync.js';

export interface Region {
  readonly site: Site<RegionCluster>;
  /** The providers' token. */
  readonly token: string;
  readonly callers: readonly Caller[];
  /** Copies the other region's instances into this one. */
  readonly sync: Sync;
}

export interface World extends Readonly<Record<RegionName, Region>> {
  readonly network: Network;
  readonly operator: Shell;
}

export type Judge = (caller: Caller) => Verdict;

/** The allowance for scheduling delays on a busy host. The bound on a failover does not get it. */
export const slackMs = 3_000;

/** Slower than in the discovery drill, because six members and the syncs need CPU time too. */
const pauseMs = 500;

const warmUps = new Serial();

export class Scene {
  /** The providers in `us`, which its consumers call. */
  readonly local: Fleet;
  /** The providers in `eu`, as the consumers in `us` see them. */
  readonly remote: Fleet;
  private readonly parts: { stop(): Promise<void> }[] = [];

  /** @param callers the consumers in `us` */
  constructor(
    readonly world: World,
    readonly service: string,
    readonly callers: readonly Caller[],
  ) {
    this.local = this.fleet('us', callers);
    this.remote = this.fleet('eu', callers);
  }

  /** Returns the providers in `eu`, for a scene in which its own consumers call them. */
  ownFleetInEu(): Fleet {
    const callers = this.callers.map((caller) => this.twinOf(caller));
    return this.fleet('eu', callers);
  }

  /** Adds a second service, which stops with this one. */
  another(service: string, callers: readonly Caller[]): Scene {
    const scene = new Scene(this.world, service, callers);
    this.parts.push(scene);
    return scene;
  }

  /** Returns the same consumer in `eu`. */
  twinOf({ name }: Caller): Caller {
    const twin = this.world.eu.callers.find((caller) => caller.name === name);
    if (!twin) throw new Error(`eu has no consumer ${name}`);
    return twin;
  }

  /**
   * Starts an event's programs, and returns once all events of the stage have done so. They take turns, because dozens of
   * programs that start at once starve the members.
   */
  async warmUp<T>(start: () => Promise<T>): Promise<T> {
    const started = await warmUps.run(start);
    return warmUps.run(async () => started);
  }

  async configure(intervalMs: number | 'no check'): Promise<void> {
    await Promise.all([this.local.configure(intervalMs), this.remote.configure(intervalMs)]);
  }

  /** Waits until `us` lists exactly these hosts' instances as remote ones. */
  async untilRemote(...hosts: readonly Host[]): Promise<void> {
    const wanted = hosts.flatMap(({ ids }) => ids).sort();
    const { registry } = this.world.us.site.admin;
    for (const { namespace } of this.callers) {
      const matches = async () => {
        const instances = await registry.listInstances(namespace, this.service);
        const listed = instances.flatMap(({ id, origin }) => (origin ? id.slice(origin.name.length + 1) : [])).sort();
        return listed.join() === wanted.join();
      };
      await until(`the remote instances of ${namespace}/${this.service} are [${wanted}]`, matches, 120_000, 500);
    }
  }

  /** Waits until `us` has remote instances, all with this health. */
  async untilRemoteAre(health: string): Promise<void> {
    const { registry } = this.world.us.site.admin;
    for (const { namespace } of this.callers) {
      const matches = async () => {
        const copies = (await registry.listInstances(namespace, this.service)).filter(({ origin }) => origin);
        return copies.length > 0 && copies.every((each) => each.health === health);
      };
      await until(`the remote instances of ${namespace}/${this.service} are ${health}`, matches, 120_000, 500);
    }
  }

  /** Waits until neither region sends requests to the other. The one whose instances started later has failed over. */
  async untilFailedBack(): Promise<void> {
    for (const { site } of [this.world.eu, this.world.us])
      for (const { namespace } of this.callers)
        await site.until(`${namespace}/${this.service} has failed back`, async () => {
          const instances = await site.admin.registry.listInstances(namespace, this.service);
          return !instances.some(({ origin, status }) => origin && status === 'UP');
        });
  }

  /** Returns a consumer's requests. One that started after its instance's drain, in either region, counts as failed. */
  requestsOf(caller: Caller): Outcome[] {
    const others = this.remote.requestsOf(caller);
    return this.local.requestsOf(caller).map((outcome, at) => (outcome.error ? outcome : (others[at] ?? outcome)));
  }

  checkDrains(): void {
    for (const fleet of [this.local, this.remote]) fleet.checkDrains();
  }

  async stop(): Promise<void> {
    await Promise.all(this.parts.map((part) => part.stop()));
  }

  private fleet(region: RegionName, callers: readonly Caller[]): Fleet {
    const { site, token } = this.world[region];
    const fleet = new Fleet(site, token, this.service, callers, site.cluster.providerHost, pauseMs);
    this.parts.push(fleet);
    return fleet;
  }
}

/** Returns the time by which each consumer must know of a change to the registry. */
export function refreshedAfter(changeMs: number): (caller: Caller) => number {
  return ({ cacheMs = 0 }) => changeMs + slackMs + cacheMs;
}

/** @param violations the event's other checks, each undefined if it has passed */
export function failsNothing(requests: readonly Outcome[], ...violations: (string | undefined)[]): Verdict {
  const failed = requests.filter(({ error }) => error);
  const first = failed[0] && `${failed[0].error} at ${new Date(failed[0].startMs).toISOString()}`;
  return { summary: `${failed.length}/${requests.length}`, violation: first ?? violations.find(Boolean) };
}

export function unlessReached(requests: readonly Outcome[], { ids }: Host): string | undefined {
  return requests.some(({ by }) => by && ids.includes(by)) ? undefined : `${ids} got no request`;
}

export function unlessOnlyIn(region: RegionName, requests: readonly Outcome[]): string | undefined {
  const stray = requests.find(({ by }) => by && !by.startsWith(region));
  return stray && `${stray.by} got a request at ${new Date(stray.startMs).toISOString()}, but is not in ${region}`;
}
