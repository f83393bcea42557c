/** Plays one scenario. It replaces the process's timers, so only one can run at a time. */
import os from 'node:os';
import { seededRandom } from '../../../src/base/random.js';
import { clusterService } from '../../../src/wire/proto/gen/quorate.js';
import { Trace } from '../trace.js';
import { Clock } from './clock.js';
import { Cluster, tickMs, type Witness } from './cluster.js';
import { callTimeoutMs, Deadlines } from './deadlines.js';
import { Faults } from './faults.js';
import { probePaths } from './methods.js';
import { Network } from './network.js';
import { Oracle, type Violation } from './oracle.js';
import { Patches } from './patches.js';
import { Program } from './program.js';
import type { Scenario } from './scenario.js';
import { Ways } from './ways.js';

/** `close()` waits up to 2 s for deregistrations, and a watch's last report takes a moment more. */
const closeMs = 5_000;

export interface Report {
  readonly violations: readonly Violation[];
  readonly traceHash: string;
  readonly simulatedMs: number;
  readonly calls: number;
}

export async function play(scenario: Scenario, { verbose = false } = {}): Promise<Report> {
  const patches = new Patches();
  try {
    return await new Simulation(scenario, verbose).run(patches);
  } finally {
    patches.restore();
  }
}

class Simulation implements Witness {
  private readonly clock = new Clock();
  private readonly trace = new Trace(() => this.clock.now);
  private readonly network: Network;
  private readonly cluster: Cluster;
  private readonly ways: Ways;
  private readonly faults: Faults;
  private readonly oracle: Oracle;
  private isRunning = true;

  constructor(
    private readonly scenario: Scenario,
    verbose: boolean,
  ) {
    const { clock, trace } = this;
    trace.verbose = verbose;
    this.network = new Network(clock, scenario.link, seededRandom(~scenario.seed), trace);
    this.cluster = new Cluster(clock, scenario, 1, this, trace);
    this.ways = new Ways(this.network, this.cluster, new Cluster(clock, scenario, 2, this, trace));
    this.faults = new Faults(this.cluster, this.network, this.ways);
    this.oracle = new Oracle(
      this.cluster,
      this.network,
      this.faults,
      new Deadlines(this.cluster, this.ways, this.faults),
    );
  }

  readonly onRequest: Witness['onRequest'] = (member, { path, hasCredentials, socket }) => {
    this.trace.note('gets', member.name, path);
    const isWork = !probePaths.includes(path) && path !== clusterService.listMembers.path;
    if (member.cluster === this.cluster && isWork) this.faults.current = member;
    this.oracle.onRequest(member, path, hasCredentials, socket);
  };

  readonly onExpiry: Witness['onExpiry'] = (lease) => {
    this.trace.note('has expired', lease.instance);
    if (this.isRunning) this.oracle.onExpiry(lease);
  };

  async run(patches: Patches): Promise<Report> {
    const { clock, scenario, oracle } = this;
    const { deadlines } = oracle;
    this.install(patches);
    const program = new Program(this.cluster, oracle, this.ways.endpoints);
    this.faults.schedule();
    program.start();
    this.cluster.update();
    clock.every(tickMs, () => deadlines.update());
    await clock.runUntil(scenario.durationMs);
    await clock.runUntil(clock.now + scenario.electionMs + deadlines.recoveryMs(clock.now) + deadlines.loadMs);
    program.stopWork();
    await clock.runUntil(clock.now + callTimeoutMs + deadlines.callMs);
    program.check();
    await this.close(program);
    return { violations: oracle.violations, traceHash: this.trace.hash, simulatedMs: clock.now, calls: program.calls };
  }

  private install(patches: Patches): void {
    this.clock.install(patches);
    this.network.install(patches);
    patches.set(Math, 'random', seededRandom(Math.imul(this.scenario.seed, 0x9e3779b1)));
    // Subscriber names contain both, and the size of a request decides when it arrives.
    patches.set(os, 'hostname', () => 'host');
    patches.set(process, 'pid', 1);
    patches.publish();
  }

  private async close(program: Program): Promise<void> {
    const { clock, network, oracle } = this;
    this.isRunning = false;
    let isClosed = false;
    clock.runInProgram(() =>
      program.close().then(() => {
        isClosed = true;
      }),
    );
    await clock.runUntil(clock.now + closeMs);
    if (!isClosed) oracle.report('closing', 'close() has not returned');
    if ([...clock.timers].some((timer) => timer.hasRef())) oracle.report('closing', 'a timer outlasts close()');
    if ([...network.sockets].some(({ connecting }) => connecting)) oracle.report('closing', 'a dial outlasts close()');
    for (const socket of network.sockets) socket.destroy();
    await clock.runUntil(clock.now);
  }
}
