/** One event: starts programs on one member, makes that member fail, and checks what each program sees. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdirSync } from 'node:fs';
import { createServer } from 'node:http';
import path from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { errorMessage } from '../../../src/base/thrown.js';
import { freePort } from '../../support/ports.js';
import { expectSoon, throughout } from '../contract/expectations.js';
import type { Launch } from '../languages.js';
import { type ProgramName, programs, type Running } from './programs.js';
import { type Site, subject, type Version } from './site.js';
import { hideMembers, type Route, type Way, type WayName, ways } from './ways.js';

export const events = ['cut off', 'killed', 'restarted', 'no member is ready'] as const;
export type EventName = (typeof events)[number];

export interface Cell {
  readonly way: WayName;
  readonly program: ProgramName;
}

export interface Outcome {
  /** Why it failed. */
  problem?: string;
  /** From the member's becoming unready until the program was current, if it can reach another member. */
  currentMs?: number;
  /** From the fault until the program had registered again, if its lease expired. */
  unleasedMs?: number;
}

/** Every program's lease is 10 s, and may take 3 s more to expire. Elections do not count. */
const leaseEndsMs = 15_000;
/** A service with a live instance, and one that no program follows until the fault. */
const [liveService, furtherService] = ['live', 'further'];

interface Player extends Cell {
  readonly outcome: Outcome;
  readonly route: Route;
  readonly running: Running;
}

let started = 0;

export class Round {
  private readonly cleanups: (() => unknown)[] = [];
  private readonly players: Player[] = [];
  private faultAt = 0;
  private unreadyAt = 0;
  private livePort = 0;

  constructor(
    private readonly site: Site,
    private readonly event: EventName,
    private readonly launchOf: (program: ProgramName) => Promise<Launch>,
  ) {}

  /** @param strikesLeader whether the programs' member is the leader */
  async run(cells: readonly Cell[], strikesLeader: boolean): Promise<Outcome[]> {
    const { site } = this;
    const outcomes: Outcome[] = cells.map(() => ({}));
    try {
      const leader = await site.cluster.leader();
      site.first = strikesLeader ? leader : (site.cluster.others(leader)[0] as string);
      await site.setOpen(false);
      await Promise.all([site.publish(), this.startServer()]);
      // Starts need much CPU time, and would starve the members if they ran at once.
      for (const [at, cell] of cells.entries()) await this.start(cell, outcomes[at] as Outcome);
      await site.setOpen(true);
      await this.play();
    } finally {
      site.listeners.clear();
      for (const cleanup of this.cleanups.reverse()) await cleanup();
    }
    return outcomes;
  }

  private async play(): Promise<void> {
    const { site, event } = this;
    const old = site.versions.at(-1) as Version;
    const logged = site.names.map((name) => site.cluster.output(name).length);
    await this.strike();
    if (event === 'no member is ready') await this.each((player) => this.checkOutage(player, old));
    else {
      const restart = event === 'restarted' ? site.heal() : undefined;
      const current = await site.publish();
      await this.each((player) =>
        player.way === 'a tunnel' ? this.checkOutage(player, old) : this.checkFailover(player, current),
      );
      await restart;
      for (const [at, name] of site.names.entries())
        if (event !== 'cut off' || name !== site.first)
          assert.doesNotMatch(site.cluster.output(name).slice(logged[at]), /asking clients to reconnect/);
    }
    await site.heal();
    const last = await site.publish();
    await this.each(async ({ running }) => {
      await expectSoon(() => this.expectVersion(running, last));
      await expectSoon(async () => assert.ok(await this.isRegistered(running), 'it has not registered again'));
    });
  }

  private async strike(): Promise<void> {
    const { site, event } = this;
    const struck = event === 'no member is ready' ? site.names : [site.first];
    this.faultAt = performance.now();
    if (event === 'killed' || event === 'restarted')
      await site.stopMember(site.first, event === 'killed' ? 'SIGKILL' : 'SIGTERM');
    else for (const name of struck) site.cutOff(name);
    await expectSoon(() => assert.ok(!struck.some((name) => site.ready.has(name)), 'the member is still ready'));
    this.unreadyAt = performance.now();
  }

  private async checkFailover({ running, outcome }: Player, current: Version): Promise<void> {
    const becomeCurrent = async () => {
      await expectSoon(() => this.expectVersion(running, current));
      outcome.currentMs = performance.now() - this.unreadyAt;
    };
    const keepLease = async () => {
      for (; performance.now() - this.faultAt < leaseEndsMs; await pause(400)) {
        if (await this.isRegistered(running)) continue;
        await expectSoon(async () => assert.ok(await this.isRegistered(running), 'it has lost its lease for good'));
        outcome.unleasedMs = performance.now() - this.faultAt;
      }
    };
    for (const result of await Promise.allSettled([becomeCurrent(), keepLease()]))
      if (result.status === 'rejected') throw result.reason;
  }

  /** The program reaches no member that is current. */
  private async checkOutage({ running, way }: Player, old: Version): Promise<void> {
    if (this.event === 'restarted') return;
    // That is time enough for two rounds of reconnects.
    await throughout(this.faultAt + leaseEndsMs - performance.now(), async () => {
      await this.expectVersion(running, old);
      if (running.call) assert.equal(await running.call(liveService), 'alive');
    });
    if (this.event === 'killed' || way === 'a balancer') return;
    await expectSoon(async () => assert.ok(await running.knowsAge(), 'it does not know that its data is old'));
    if (running.followsAny) assert.deepEqual(await running.ports?.(furtherService), [this.livePort]);
  }

  private async expectVersion(running: Running, { value, port }: Version): Promise<void> {
    if (running.value) assert.equal(await running.value(), value);
    const ports = await running.ports?.(subject.service);
    const published = ports?.filter((each) => this.site.versions.some((version) => version.port === each));
    if (published) assert.deepEqual(published, [port]);
  }

  private async isRegistered({ instance }: Running): Promise<boolean> {
    if (!instance) return true;
    const all = await this.site.admin.registry.listInstances(subject.namespace, instance.service, {
      timeoutMs: 60_000,
    });
    return all.some(({ id, health }) => id === (instance.id ?? id) && health === 'PASSING');
  }

  private async startServer(): Promise<void> {
    const { registry } = this.site.admin;
    const port = await freePort();
    this.livePort = port;
    const server = createServer((_request, response) => response.end('alive'));
    this.cleanups.push(() => server.close().closeAllConnections());
    await once(server.listen(port, '127.0.0.1'), 'listening');
    for (const service of [liveService, furtherService]) {
      for (const old of await registry.listInstances(subject.namespace, service)) await registry.deregister(old);
      await this.site.add(service, port);
    }
  }

  private async start(cell: Cell, outcome: Outcome): Promise<void> {
    const { site } = this;
    const name = `program-${++started}`;
    const directory = path.join(site.cluster.directory, name);
    mkdirSync(directory);
    const { open, hidesMembers, host = '127.0.0.1' }: Way = ways[cell.way];
    const route = await open(site, directory);
    this.cleanups.push(...route.relays.map((relay) => () => relay.close()));
    const { command, env } = await this.launchOf(cell.program);
    try {
      const running = await programs[cell.program].start({
        launch: { command: [...(route.launcher ?? []), ...command] },
        env: {
          ...env,
          ...(hidesMembers && (await hideMembers(site, directory))),
          QUORATE_ENDPOINTS: route.endpoints.join(),
          QUORATE_ADDRESS: host,
          PORT: String(await freePort()),
        },
        ...{ directory, host, name },
        onStop: (cleanup) => this.cleanups.push(cleanup),
      });
      const player = { ...cell, outcome, route, running };
      this.players.push(player);
      await this.check(player, async () => {
        await expectSoon(() => this.expectVersion(running, site.versions.at(-1) as Version));
        await expectSoon(async () => assert.ok(await this.isRegistered(running), 'it has not registered'));
        if (running.call) assert.equal(await running.call(liveService), 'alive');
        const reached = new Set(route.relays.flatMap((relay) => [...relay.reached]));
        assert.deepEqual([...reached], [site.addressOf(site.first)]);
      });
    } catch (error) {
      outcome.problem = `it did not start: ${errorMessage(error)}`;
    }
  }

  private async each(check: (player: Player) => Promise<void>): Promise<void> {
    await Promise.all(this.players.map((player) => this.check(player, check)));
  }

  private async check(player: Player, check: (player: Player) => Promise<void>): Promise<void> {
    if (player.outcome.problem) return;
    await check(player).catch((error) => {
      const afterMs = this.faultAt && Math.round(performance.now() - this.faultAt);
      player.outcome.problem = `${afterMs} ms after the fault: ${errorMessage(error)}\n${player.running.log().slice(-2_000)}`;
    });
  }
}
