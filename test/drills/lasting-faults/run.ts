/** The events happen one after another, each with new readers. judge.ts has the rules. */
import { setTimeout as pause } from 'node:timers/promises';
import { present } from '../../../src/base/assert.js';
import { Serial } from '../../../src/base/async/serial.js';
import { errorMessage } from '../../../src/base/thrown.js';
import { until } from '../../../src/testing/index.js';
import { run } from '../../compat/processes.js';
import { type Report, type Row, runDrill, type Verdict } from '../drill.js';
import { Site } from '../site.js';
import { addressOf, endpointOf, FaultCluster, type Name, names, type Place, subject } from './cluster.js';
import { events, type FaultEvent, hasQuorum } from './events.js';
import { type Change, History } from './history.js';
import type { Installed } from './install.js';
import { commitLimitMs, Judge, judgeDoctor, type Observed } from './judge.js';
import type { Reader } from './readers.js';

const { namespace, key, service } = subject;
const faultMs = 35_000;
/** `doctor` must be right this long after the fault began. */
const diagnosisMs = 20_000;
const lateStartMs = 5_000;
const sampleMs = 500;
/** An instance is replaced after this many versions of the document. */
const versionsPerInstance = 4;
/** A follower whose acknowledgments are lost keeps up until the leader's window is full, so the drill fills it early. */
const unrelatedWritesPerVersion = 8;

interface ReaderRow extends Row {
  readonly reader: Reader;
  readonly place: Place;
}

interface Followed extends Observed {
  readonly row: Row;
}

const commits: Row = {
  name: 'Commits',
  notApplicable: Object.fromEntries(
    Object.entries(events).flatMap(([name, event]) => (hasQuorum(event) ? [] : [[name, 'There is no majority.']])),
  ),
};
const doctor: Row = { name: 'doctor' };

/** @param leader the leader before each event */
export async function runLastingFaults(
  installed: Installed,
  readers: readonly Reader[],
  eventNames: readonly string[],
  leader: Name,
): Promise<Report> {
  const rows = (['free', 'pinned'] as const).flatMap((place) =>
    readers
      .filter(({ places }) => places?.includes(place) ?? true)
      .map((reader): ReaderRow => {
        const name = place === 'free' ? reader.name : `${reader.name}, only n3`;
        return {
          name,
          isControl: reader.isControl ?? false,
          gaps: (place === 'pinned' && reader.pinnedGaps) || {},
          reader,
          place,
        };
      }),
  );
  const cluster = new FaultCluster(installed);
  try {
    await cluster.start();
    return await Site.on(cluster, async (site) => {
      const grants = [`config write ${namespace}`, `service manage ${namespace}/*`, `service register ${namespace}/*`];
      const { token } = await site.addUser('drill', [...grants, 'node write *']);
      await site.admin.auth.grant('dns', [`service read ${namespace}/*`]);
      await site.admin.auth.grant('anonymous', [
        `config read ${namespace}`,
        `service register ${namespace}/${service}`,
        `service read ${namespace}/${service}`,
      ]);
      const turns = new Serial();
      const columns = eventNames.map((name) => ({
        name,
        run: () => turns.run(() => new Round(site, installed, token, name, rows).play(leader)),
      }));
      return runDrill([commits, doctor, ...rows], columns);
    });
  } finally {
    await cluster.dispose();
  }
}

class Round {
  private readonly event: FaultEvent;
  private readonly history = new History();
  private readonly followed: Followed[] = [];
  private readonly ending = new AbortController();
  private readonly cleanups: (() => Promise<unknown>)[] = [];
  private value = 0;
  /** The service has this instance, and one that stays. */
  private instance = 101;

  constructor(
    private readonly site: Site<FaultCluster>,
    private readonly installed: Installed,
    private readonly token: string,
    private readonly name: string,
    private readonly rows: readonly ReaderRow[],
  ) {
    this.event = present(events[name], `${name} is an event`);
  }

  async play(leader: Name): Promise<ReadonlyMap<Row, Verdict>> {
    const { site, event } = this;
    try {
      await site.admin.cluster.transferLeadership(leader);
      for (const { id } of await site.admin.registry.listInstances(namespace, service))
        await this.request('DELETE', `services/${namespace}/${service}/instances/${id}`, {});
      for (const host of [100, this.instance]) await this.commit({ kind: 'add', address: addressOf(host) });
      await this.commit({ kind: 'publish', value: this.value });
      await site.cluster.attachToN3(() => this.startReaders());

      await event.start(site.cluster);
      const startMs = performance.now();
      const diagnosis = await this.endure();
      const endMs = performance.now();
      await event.end(site.cluster);
      await site.cluster.boot();

      await this.commit({ kind: 'publish', value: ++this.value });
      await this.replaceInstance();
      const judge = new Judge(this.history, event, { startMs, endMs, backMs: performance.now() });
      const isPending = (each: Followed) => !each.reader.isControl && judge.isRecovering(each);
      await site.until('the readers have recovered', () => !this.followed.some(isPending));
      return this.report(judge, diagnosis);
    } finally {
      this.ending.abort();
      await Promise.all(this.cleanups.map((cleanup) => cleanup()));
    }
  }

  /** Starts the readers, and waits until each is current and registered. */
  private async startReaders(): Promise<void> {
    // One at a time, because a burst of starts would overload the members, which then extend all leases.
    for (const row of this.rows) if (!row.reader.startsLate) await this.startReader(row);
    for (const { row, running, samples, leases } of this.followed) {
      const works = () => {
        const reading = samples.at(-1)?.reading;
        const isCurrent = reading && this.history.ageOf(reading, performance.now()) === 0;
        return isCurrent && (!running.instance || leases.at(-1)?.lease !== undefined);
      };
      await until(`${row.name} works before the fault`, works, 60_000, 250).catch((error) => {
        throw new Error(`${errorMessage(error)}: ${JSON.stringify(samples.at(-1))} ${running.log?.() ?? ''}`);
      });
    }
  }

  private async startReader(row: ReaderRow): Promise<void> {
    const { site, event, token } = this;
    const { reader, place } = row;
    const n = this.followed.length;
    const running = await reader.start({
      ...{ site, event, place, token },
      members: place === 'free' ? names.toReversed() : ['n3'],
      ownName: `${this.name.replaceAll(' ', '-')}-${n}`,
      port: 9_000 + 2 * n,
      signal: this.ending.signal,
      onStop: (cleanup) => void this.cleanups.push(cleanup),
    });
    const each: Followed = { row, reader, place, running, samples: [], leases: [] };
    this.followed.push(each);
    void this.repeat(() => this.sample(each));
    void this.repeat(() => this.lookUpLease(each));
  }

  /** Keeps changing the data while the fault lasts, and returns the verdict on `doctor`. */
  private async endure(): Promise<Verdict> {
    let isOver = false;
    const diagnosis = this.diagnose().catch((error) => ({ summary: 'no report', violation: errorMessage(error) }));
    const late = this.rows.filter(({ reader }) => reader.startsLate);
    const started = pause(lateStartMs).then(async () => {
      for (const row of late) await this.startReader(row);
    });
    void Promise.allSettled([diagnosis, started, pause(faultMs)]).then(() => {
      isOver = true;
    });
    // A failed write shows as a pause between commits.
    for (; !isOver; await pause(sampleMs)) if (hasQuorum(this.event)) await this.change().catch(() => {});
    await started;
    return diagnosis;
  }

  private async change(): Promise<void> {
    await this.commit({ kind: 'publish', value: ++this.value });
    if (this.value % versionsPerInstance === 0) await this.replaceInstance();
    for (let n = 0; n < unrelatedWritesPerVersion; n++)
      await this.request('PUT', `documents/${namespace}/unrelated`, {
        value: { text: `${this.value} ${n}`.padEnd(this.event.unrelatedBytes ?? 0, '.') },
      });
  }

  /** Can be repeated after a failure. */
  private async replaceInstance(): Promise<void> {
    await this.commit({ kind: 'add', address: addressOf(this.instance + 1) });
    await this.commit({ kind: 'remove', address: addressOf(this.instance) });
    this.instance++;
  }

  private async repeat(step: () => Promise<void>): Promise<void> {
    for (; !this.ending.signal.aborted; await pause(sampleMs)) await step();
  }

  private async sample({ running, samples }: Followed): Promise<void> {
    // A change that is acknowledged during the read need not be in it.
    const atMs = performance.now();
    try {
      samples.push({ atMs, reading: await running.read() });
    } catch (error) {
      samples.push({ atMs, error: errorMessage(error) });
    }
  }

  private async lookUpLease({ running: { instance }, leases }: Followed): Promise<void> {
    if (!instance) return;
    const atMs = performance.now();
    const listing = this.site.admin.registry.listInstances(namespace, instance.service, { timeoutMs: commitLimitMs });
    // The row `commits` judges whether the majority responds, and a later look still shows a lost lease.
    const listed = await listing.catch(() => undefined);
    const own = listed?.find(({ id, health }) => id === (instance.id ?? id) && health === 'PASSING');
    if (listed) leases.push({ atMs, lease: own?.lease });
  }

  private async commit(change: Change): Promise<void> {
    if (change.kind === 'publish')
      await this.request('PUT', `documents/${namespace}/${key}`, { value: { text: `${change.value}` } });
    else {
      const { address } = change;
      const path = `services/${namespace}/${service}/instances/${address}`;
      if (change.kind === 'add') await this.request('PUT', path, { address, port: 80, ttlMs: 3_600_000 });
      else await this.request('DELETE', path, {});
    }
    this.history.acknowledged(change);
  }

  /** Sends a request to n1 without a client library, which could move to n3. */
  private async request(method: string, path: string, body: object): Promise<void> {
    const response = await fetch(`http://${endpointOf('n1')}/api/v1/${path}`, {
      method,
      // An idle connection does not survive the time in which n1 is isolated.
      headers: { authorization: `Bearer ${this.token}`, 'content-type': 'application/json', connection: 'close' },
      body: JSON.stringify(body),
      signal: AbortSignal.timeout(commitLimitMs),
    });
    const text = await response.text();
    const wasDeleted = method === 'DELETE' && response.status === 404;
    if (!response.ok && !wasDeleted) throw new Error(`${method} ${path}: HTTP ${response.status}: ${text}`);
  }

  private async diagnose(): Promise<Verdict> {
    await pause(diagnosisMs);
    const { cluster, login } = this.site;
    const env = {
      HOME: cluster.directory,
      QUORATE_ENDPOINTS: cluster.endpoints.map((endpoint) => `https://${endpoint}`).join(),
      QUORATE_CACERT: cluster.certificates.file('ca.crt'),
      QUORATE_USER: login.user,
      QUORATE_PASSWORD: login.password,
    };
    const { output, errors } = await run([process.execPath, this.installed.script, 'doctor', '--json'], {
      cwd: cluster.certificates.file(''),
      env,
    });
    if (output === '') throw new Error(errors);
    return judgeDoctor(JSON.parse(output), this.event);
  }

  private report(judge: Judge, diagnosis: Verdict): ReadonlyMap<Row, Verdict> {
    const verdicts = new Map<Row, Verdict>([
      [commits, judge.commits()],
      [doctor, diagnosis],
      ...this.followed.map((each) => [each.row, judge.reader(each)] as const),
    ]);
    const isExpected = ({ isControl, gaps, notApplicable }: Row) =>
      isControl || gaps?.[this.name] || notApplicable?.[this.name];
    const failed = [...verdicts].filter(([row, { violation }]) => violation && !isExpected(row));
    console.error(`${this.name}: ${failed.length} failed`);
    for (const [row, { violation }] of failed) {
      const log = this.followed.find((each) => each.row === row)?.running.log?.() ?? '';
      console.error(`  ${row.name}: ${violation}`);
      for (const line of log.split('\n').filter(Boolean).slice(-4)) console.error(`      ${line}`);
    }
    return verdicts;
  }
}
