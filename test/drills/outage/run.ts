/**
 * The events happen one after another, each to a new service. No request may fail while Quorate can know better,
 * and afterward every consumer must find one more instance.
 */
import type { ChildProcess } from 'node:child_process';
import { setTimeout as pause } from 'node:timers/promises';
import { assert, present } from '../../../src/base/assert.js';
import { Serial } from '../../../src/base/async/serial.js';
import { freePort } from '../../../src/testing/index.js';
import { stop } from '../../compat/processes.js';
import type { Provided, ProviderInput } from '../discovery/programs/provider.js';
import { type Report, type Row, runDrill, type Verdict } from '../drill.js';
import { Site } from '../site.js';
import { OutageCluster, programsAddress } from './cluster.js';
import { type OutageConsumer, outageControl } from './consumers.js';
import { events, type OutageEvent, type Scene } from './events.js';
import { type Prepared, Program, prepare } from './program.js';

interface OutageRow extends Row {
  readonly prepared: Prepared;
  /** Undefined if the consumer starts during each event. */
  running: Program | undefined;
}

const sampleSize = 8;
/** How long consumers get to start, or to find a new instance. It allows for a dozen programs starting on two cores. */
const limitMs = 45_000;
const lateId = 'late';
/** Without prompt probes, an instance would need 8 to 12 s to pass again. It fails before its lease expires. */
const check = { kind: 'tcp', intervalMs: 4_000, timeoutMs: 1_000, fall: 1, rise: 3 } as const;
const noCache = 'No member is reachable, and this consumer has no cache.';

export async function runOutageDrill(consumers: readonly OutageConsumer[], names: readonly string[]): Promise<Report> {
  const cluster = new OutageCluster();
  try {
    await cluster.start();
    return await Site.on(cluster, async (site) => {
      const all = await Promise.all([...consumers, outageControl].map((consumer, n) => prepare(site, consumer, n)));
      const { token } = await site.addUser('provider', ['service register *']);
      const rows = all.flatMap((prepared) => rowsOf(prepared, new Program(site, prepared, 'first')));
      const turns = new Serial();
      const columns = names.map((name) => ({
        name,
        run: (applicable: readonly OutageRow[]) =>
          turns.run(() => new Round(site, token, name, applicable).play(present(events[name], `${name} is an event`))),
      }));
      return runDrill(rows, columns);
    });
  } finally {
    await cluster.dispose();
  }
}

function rowsOf(prepared: Prepared, running: Program): OutageRow[] {
  const { name, cache, isControl, knowsOnlyN3 } = prepared.consumer;
  const except = (lacksCache: (event: OutageEvent) => boolean | undefined) =>
    Object.fromEntries(Object.entries(events).flatMap(([name, event]) => (lacksCache(event) ? [[name, noCache]] : [])));
  if (isControl) return [{ name, isControl, prepared, running }];
  return [
    {
      name: `${name}, running`,
      prepared,
      running,
      notApplicable: except(({ isTotal }) => isTotal && cache === 'none'),
    },
    {
      name: `${name}, starting`,
      prepared,
      running: undefined,
      notApplicable: except(
        ({ startsAlone, lacksN3 }) => (startsAlone || (lacksN3 && knowsOnlyN3)) && cache !== 'file',
      ),
    },
  ];
}

class Round implements Scene {
  readonly cluster: OutageCluster;
  private readonly service: string;
  private readonly programs = new Map<OutageRow, Program>();
  /** The rows whose programs still run. */
  private active: OutageRow[];
  private readonly providers: ChildProcess[] = [];
  /** The rows that sent no requests while the event lasted. */
  private readonly idle = new Set<OutageRow>();
  private readonly gaps: { readonly fromMs: number; readonly toMs: number; readonly consumers: RegExp }[] = [];
  private startMs = 0;

  constructor(
    private readonly site: Site<OutageCluster>,
    private readonly token: string,
    name: string,
    private readonly rows: readonly OutageRow[],
  ) {
    this.cluster = site.cluster;
    this.service = name.toLowerCase().replaceAll(' ', '-');
    this.active = [...rows];
  }

  async play(event: OutageEvent): Promise<ReadonlyMap<OutageRow, Verdict>> {
    const { site, service } = this;
    try {
      await this.adoptRunning();
      await site.admin.cluster.transferLeadership('n1');
      const { instances = ['a', 'b'], hasChecks } = event;
      if (hasChecks)
        for (const namespace of this.protocols.keys())
          await site.admin.registry.putService(namespace, service, { checks: [check] });
      await this.provide(...instances);
      await this.untilKnown(instances.length);
      this.startMs = Date.now();
      await event.run(this);
      await this.cluster.untilReady();
      await this.provide(lateId);
      const overdue = await this.within((row) => row.isControl || this.hasFoundLate(row), this.active);
      // The control is expected to be stuck, so the drill does not wait for it.
      const isStuck = (row: OutageRow) => (row.isControl ? !this.hasFoundLate(row) : overdue.includes(row));
      const verdicts = new Map(this.rows.map((row) => [row, this.verdictOf(row, isStuck(row))]));
      const failed = [...verdicts].filter(([row, { violation }]) => violation && !row.isControl);
      console.error(`${service}: ${failed.length} failed after ${Math.round((Date.now() - this.startMs) / 1_000)} s`);
      for (const [row, { violation }] of failed) console.error(`  ${row.name}: ${violation}`);
      return verdicts;
    } finally {
      this.cluster.heal();
      await this.stopStarted();
      for (const { running } of this.rows) void running?.call(service, false);
      await Promise.all(this.providers.map((child) => stop(child, 'SIGKILL')));
    }
  }

  quorate(...args: string[]): Promise<string> {
    return this.site.quorate(...args);
  }

  async startConsumers(host?: 'same'): Promise<void> {
    const starting = this.rows.filter(({ running }) => !running);
    for (const row of starting) {
      const program = new Program(this.site, row.prepared, host ? 'first' : this.service);
      this.programs.set(row, program);
      void program.call(this.service);
    }
    for (const row of await this.within((row) => this.requestsOf(row).length >= sampleSize, starting))
      this.idle.add(row);
  }

  async stopStarted(): Promise<void> {
    this.active = this.active.filter(({ running }) => running);
    for (const [{ running }, program] of this.programs) if (!running) await program.stop();
  }

  async replaceInstances(...ids: string[]): Promise<void> {
    await Promise.all(this.providers.splice(0).map((child) => stop(child, 'SIGKILL')));
    await this.launch(ids);
  }

  async healths(): Promise<string[]> {
    const lists = [...this.protocols.keys()].map((each) => this.site.admin.registry.listInstances(each, this.service));
    return (await Promise.all(lists)).flat().map(({ health }) => health);
  }

  async untilCalm(): Promise<void> {
    await this.site.until('no member is overloaded', async () => {
      const { alarms } = await this.site.admin.cluster.status();
      return !alarms.some(({ kind }) => kind === 'overload');
    });
  }

  async uncounted(work: () => Promise<void>, consumers = /./): Promise<void> {
    const fromMs = Date.now();
    await work();
    this.gaps.push({ fromMs, toMs: Date.now(), consumers });
  }

  /** The protocol of the instances in each consumer's namespace. */
  private get protocols() {
    return new Map(this.rows.map(({ prepared: { consumer } }) => [consumer.namespace, consumer.protocol]));
  }

  private async adoptRunning(): Promise<void> {
    for (const row of this.rows) {
      if (!row.running) continue;
      if (row.prepared.consumer.isRestarted && !row.running.failure) {
        await row.running.stop();
        row.running = new Program(this.site, row.prepared, 'first');
      }
      this.programs.set(row, row.running);
    }
  }

  /** Waits until the running consumers call all instances, and have had time to save them. */
  private async untilKnown(count: number): Promise<void> {
    const running = [...this.programs.keys()];
    const callsAll = (row: OutageRow) => new Set(this.requestsOf(row).flatMap(({ by }) => by ?? [])).size === count;
    for (const program of this.programs.values()) void program.call(this.service);
    await this.within((row) => callsAll(row) && this.requestsOf(row).length >= sampleSize, running);
    assert(running.some(callsAll), 'no consumer works before the event');
  }

  private async launch(ids: readonly string[]): Promise<void> {
    const { site, service, token, protocols } = this;
    const instances: Provided[] = [];
    for (const [namespace, protocol = 'http' as const] of protocols)
      for (const id of ids) instances.push({ namespace, service, id, zone: 'a', protocol, port: await freePort() });
    const input: ProviderInput = {
      endpoints: this.cluster.endpoints,
      token,
      instances,
      listens: true,
      address: programsAddress,
      timeoutMs: limitMs,
    };
    this.providers.push(await site.run(new URL('../discovery/programs/provider.ts', import.meta.url), input, () => {}));
  }

  private async provide(...ids: string[]): Promise<void> {
    const { site, service, protocols } = this;
    await this.launch(ids);
    for (const namespace of protocols.keys())
      await site.until(`${ids} are registered`, async () => {
        const listed = await site.admin.registry.listInstances(namespace, service);
        return ids.every((id) => listed.some((instance) => instance.id === id && instance.health === 'PASSING'));
      });
  }

  /** Waits until the condition holds for all rows whose programs have not failed. Returns those that ran out of time. */
  private async within(holds: (row: OutageRow) => boolean, rows: readonly OutageRow[]): Promise<OutageRow[]> {
    const isPending = (row: OutageRow) => !holds(row) && !this.programs.get(row)?.failure;
    const endMs = Date.now() + limitMs;
    while (rows.some(isPending) && Date.now() < endMs) await pause(250);
    return rows.filter(isPending);
  }

  private requestsOf(row: OutageRow) {
    const gaps = this.gaps.filter(({ consumers }) => consumers.test(row.name));
    const isCounted = (atMs: number) =>
      atMs >= this.startMs && !gaps.some(({ fromMs, toMs }) => atMs >= fromMs && atMs < toMs);
    return (this.programs.get(row)?.requests(this.service) ?? []).filter(({ startMs }) => isCounted(startMs));
  }

  private hasFoundLate(row: OutageRow): boolean {
    return this.requestsOf(row).some(({ by }) => by === lateId);
  }

  private verdictOf(row: OutageRow, isStuck: boolean): Verdict {
    const requests = this.requestsOf(row);
    const failed = requests.filter(({ error }) => error);
    const summary = `${failed.length}/${requests.length}`;
    const failure = this.programs.get(row)?.failure;
    if (failure) return { summary: 'crashed', violation: failure };
    const seconds = failed.map(({ startMs }) => Math.round((startMs - this.startMs) / 1_000));
    if (failed[0])
      return { summary, violation: `${failed[0].error} (${summary}, ${seconds[0]} to ${seconds.at(-1)} s)` };
    if (this.idle.has(row)) return { summary: 'blocked', violation: 'it sent no requests while the event lasted' };
    if (isStuck) return { summary: 'stuck', violation: 'it did not find the new instance in time' };
    return { summary };
  }
}
