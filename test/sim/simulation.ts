/** Runs one seed: builds the cluster, injects faults, heals them, and checks safety and liveness. */

import { present } from '../../src/base/assert.js';
import { ANONYMOUS, MEMBER, type MemberId } from '../../src/base/ids.js';
import type { StateMachine } from '../../src/core/machine/state-machine.js';
import type { Raft } from '../../src/core/raft/raft.js';
import { reportBacklogs } from './backlogs.js';
import { BulkSender, drawSenders } from './bulk-sender.js';
import { Calls } from './calls.js';
import { CanaryReleases } from './canary-releases.js';
import { Alarms } from './checkers/alarms.js';
import { Authority } from './checkers/authority.js';
import { CanaryAnalysisChecker } from './checkers/canary-analysis.js';
import { CheckCoverage } from './checkers/check-coverage.js';
import { Committed } from './checkers/committed.js';
import { ConsulRegistry } from './checkers/consul-registry.js';
import { Disks } from './checkers/disks.js';
import { Drains } from './checkers/drains.js';
import { Durability } from './checkers/durability.js';
import { Elections } from './checkers/elections.js';
import { ExactlyOnce } from './checkers/exactly-once.js';
import { HealthChecker } from './checkers/health.js';
import { Invariants } from './checkers/invariants.js';
import { Leaders } from './checkers/leaders.js';
import { Leases } from './checkers/leases.js';
import { Levels } from './checkers/levels.js';
import { Linearizable } from './checkers/linearizable.js';
import { Locks } from './checkers/locks.js';
import { Logs } from './checkers/logs.js';
import { LostData } from './checkers/losses.js';
import { Memberships } from './checkers/memberships.js';
import { OldState } from './checkers/old-state.js';
import { Promises } from './checkers/promises.js';
import { Proposals } from './checkers/proposals.js';
import { Quorums } from './checkers/quorums.js';
import { SelfPreservationChecker } from './checkers/self-preservation.js';
import { SnapshotChecker } from './checkers/snapshots.js';
import { States } from './checkers/states.js';
import { StatusOverrideChecker } from './checkers/status-overrides.js';
import { Stickiness } from './checkers/stickiness.js';
import { UsageChecker } from './checkers/usage.js';
import { ConsulHost, drawConsulHosts } from './consul-hosts.js';
import { Consumer } from './consumers.js';
import { Contest, contested } from './contest.js';
import { Deployments, Maintenance, MassFailures } from './discovery.js';
import { Faults } from './faults.js';
import { fillDisks } from './full-disks.js';
import { History } from './history.js';
import { LossyLinks } from './links.js';
import { Liveness } from './liveness.js';
import { drawLockers, Locker } from './lockers.js';
import { Losses } from './losses.js';
import { type Origin, SimMember, tickMs } from './members.js';
import { MessageReplays } from './message-replays.js';
import { SimNetwork } from './network.js';
import { Operators } from './operators.js';
import { GreedyClient, withOverload } from './overload.js';
import { drawProposers, Proposers } from './proposers.js';
import { drawReaders, type Reader } from './readers/reader.js';
import { Roster } from './roster.js';
import { Session } from './sessions.js';
import { SlowDisks } from './slow-disks.js';
import { drawSwarm, type Swarm } from './swarm.js';
import { TargetedFaults } from './targeted-faults.js';
import { Tenants } from './tenants.js';
import { Client } from './traffic.js';
import { type Judged, Population } from './users/population.js';
import { inSimulatedProcess } from './users/process.js';
import { Versions } from './versions.js';
import { WatchClient } from './watches.js';
import { drawWebhooks, Webhooks } from './webhooks.js';
import { workloads } from './workloads.js';
import { type Scope, type Violation, World } from './world.js';

export interface Report {
  readonly violation: Violation | undefined;
  readonly traceHash: string;
  readonly stateHash: string;
  readonly simulatedMs: number;
  readonly events: number;
  readonly calls: number;
  readonly acknowledged: number;
  readonly terms: number;
  /** The number of membership changes. */
  readonly changes: number;
  /**
   * The next four fields count self-preservation activations, finished drains, fully acknowledged drains, and messages
   * to consumers.
   */
  readonly trips: number;
  readonly drains: number;
  readonly completeDrains: number;
  readonly told: number;
  /** Undefined in a run without authentication. */
  readonly judged: Judged | undefined;
  readonly lastLines: readonly string[];
}

export interface SimulationOptions {
  readonly verbose?: boolean;
  /**
   * Runs the seed with authentication: the same kind of cluster and faults, with simulated users replacing most
   * clients.
   */
  readonly users?: boolean;
}

export class Simulation {
  readonly world: World;
  readonly swarm: Swarm;
  readonly history = new History();
  readonly roster = new Roster();
  readonly members: readonly SimMember[] = this.roster.members;
  readonly calls: Calls;
  readonly leases: Leases;
  readonly guards: SelfPreservationChecker;
  readonly marks: StatusOverrideChecker;
  readonly locks: Locks;
  readonly judgements: CanaryAnalysisChecker;
  readonly proposals: Proposals;
  readonly webhooks: Webhooks | undefined;
  readonly usage: UsageChecker;
  readonly consulRegistry: ConsulRegistry;
  readonly consulHosts: readonly ConsulHost[];
  readonly lockers: readonly Locker[];
  readonly clients: readonly Client[];
  readonly senders: readonly BulkSender[];
  readonly greedy: readonly GreedyClient[];
  readonly sessions: readonly Session[];
  readonly followers: readonly WatchClient[];
  readonly consumers: readonly Consumer[];
  readonly readers: readonly Reader[];
  readonly drains: Drains;
  /** Undefined unless the seed has the service discovery workload. */
  readonly deployments: Deployments | undefined;
  /** Undefined in a run without authentication. */
  readonly population: Population | undefined;
  readonly faults: Faults;
  readonly slowDisks: SlowDisks;
  /** Undefined if the seed has no membership changes. */
  readonly operators: Operators | undefined;
  private readonly losses: Losses | undefined;
  private readonly lostData: LostData;
  /** Undefined if all members run the current version. */
  readonly versions: Versions | undefined;
  private readonly aimed: TargetedFaults;
  private readonly leaders: Leaders;
  private readonly authority: Authority;
  private readonly quorums: Quorums;
  private readonly stickiness: Stickiness;
  private readonly memberships: Memberships;
  private readonly permanence: Durability;
  private readonly promises: Promises;
  private readonly disks: Disks;
  private readonly elections: Elections;
  private readonly logs: Logs;
  private readonly committed: Committed;
  private readonly states: States;
  readonly alarms: Alarms;
  private readonly oldState: OldState;
  private readonly levels: Levels;
  private readonly invariants: Invariants;
  private readonly exactlyOnce: ExactlyOnce;
  private readonly healths: HealthChecker;
  private readonly machines = new WeakSet<StateMachine>();
  private readonly network: SimNetwork;
  private tags = 0;

  constructor(seed: number, { verbose = false, users = false }: SimulationOptions = {}) {
    const world = new World(seed);
    this.world = world;
    world.trace.verbose = verbose;
    const drawn = contested(drawSwarm(world.random('swarm')), world.random('contest'));
    const swarm = users
      ? { ...drawn, clients: 1, sessions: 0, watches: 1 }
      : withOverload(drawn, world.random('crowd'));
    this.swarm = swarm;
    world.trace.note('has parameters', 'seed', JSON.stringify(swarm));
    this.leaders = new Leaders(world, this.history);
    const { roster } = this;
    const raftOf = (id: MemberId): Raft | undefined => {
      const member = roster.get(id);
      return member?.lacksData ? undefined : member?.replica?.components.consensus.raft;
    };
    this.authority = new Authority(world, raftOf);
    this.promises = new Promises(world, raftOf);
    this.disks = new Disks(world, (id) => {
      const raft = raftOf(id);
      const platter = roster.get(id)?.platter;
      return raft && platter && { raft, platter };
    });
    this.quorums = new Quorums(world);
    this.stickiness = new Stickiness(world);
    this.memberships = new Memberships(world, raftOf);
    this.permanence = new Durability(world, (id) => {
      const member = roster.get(id);
      return member === undefined || member.lost || member.lacksData;
    });
    this.lostData = new LostData(world, (id) => roster.get(id));
    this.elections = new Elections(world, raftOf);
    this.logs = new Logs(world);
    this.committed = new Committed(world);
    this.states = new States(world, this.history);
    this.alarms = new Alarms(world);
    this.oldState = new OldState(world, this.history, swarm.electionTicks);
    this.levels = new Levels(world);
    this.invariants = new Invariants(world);
    this.exactlyOnce = new ExactlyOnce(world, this.history);
    const linearizable = new Linearizable(world, this.history);
    const exact = swarm.every.jump === Number.POSITIVE_INFINITY && swarm.cpuCostMs === 0;
    this.leases = new Leases(world, exact ? 1 + swarm.clockSpread : undefined, swarm.electionTicks * tickMs);
    this.guards = new SelfPreservationChecker(world, this.history);
    this.healths = new HealthChecker(world);
    this.marks = new StatusOverrideChecker(world);
    this.locks = new Locks(world);
    this.consulRegistry = new ConsulRegistry(world);
    this.judgements = new CanaryAnalysisChecker(world);
    this.proposals = new Proposals(world);
    this.usage = new UsageChecker(world);
    this.calls = new Calls(world, linearizable, this.exactlyOnce, users ? MEMBER : ANONYMOUS);
    const reshaping = workloads.membership(world);
    const ids = Array.from({ length: reshaping?.founders ?? swarm.members }, (_, i) => (i + 1) as MemberId);
    const network = new SimNetwork(world, swarm, (id) => present(roster.get(id), 'a member that runs').scope);
    this.network = network;
    network.onSent = (message) => {
      this.authority.onSent(message);
      this.promises.onSent(message);
      this.quorums.onSent(message);
      this.disks.onSent(message);
      this.elections.onSent(message);
      this.lostData.onSent(message);
    };
    network.onArrives = (message) => this.stickiness.onArrives(message);
    const events = {
      onUp: (member: SimMember) => {
        this.observe(member);
        this.oldState.onUp(member);
      },
      onDown: (member: SimMember) => this.states.onDown(member),
      onUnrecoverable: (member: SimMember) => {
        if (this.losses) this.losses.onUnrecoverable(member);
        else world.violated('losses', `member ${member.id} stopped as unrecoverable in a seed without data loss`);
      },
      onLoss: (member: SimMember, told: boolean) => {
        this.lostData.onLoss(member.id, told);
        this.roster.lossNoticedAt = this.world.now + 2 * this.swarm.electionTicks * tickMs;
      },
      onWritten: ({ platter }: SimMember) => this.disks.onWritten(platter),
    };
    const settings = ids.map((id) => ({ id, name: `n${id}`, clientAddress: '', peerAddress: '' }));
    const founders: Origin = { bootstraps: true, members: () => settings };
    for (const { id, name } of settings) roster.add(new SimMember(world, swarm, network, founders, id, name, events));
    world.afterEvent = (scope) => this.look(scope);
    const { calls, members } = this;
    const { exactlyOnce } = this;
    const around = { world, swarm, members, calls, linearizable, exactlyOnce, nextTag: () => this.nextTag() };
    this.clients = times(swarm.clients, (i) => new Client(around, i));
    this.senders = times(users ? 0 : drawSenders(world.random('bulk senders')), (i) => new BulkSender(around, i));
    this.greedy = times(swarm.greedy, (i) => new GreedyClient(around, i));
    const discovery = workloads.discovery(world);
    const sessions = Math.max(swarm.sessions, discovery?.sessions ?? 0);
    this.sessions = times(sessions, (i) => new Session(around, this.leases, this.guards, i));
    this.lockers = times(users ? 0 : drawLockers(world.random('lockers')), (i) => new Locker(around, this.leases, i));
    this.consulHosts = times(
      users ? 0 : drawConsulHosts(world.random('consul hosts')),
      (i) => new ConsulHost(around, i),
    );
    this.followers = times(swarm.watches, (i) => new WatchClient(around, this.history, i));
    // These watch anonymously. With authentication, the population opens the watches.
    this.consumers = times(users ? 0 : (discovery?.consumers ?? 0), (i) => new Consumer(around, this.history, i));
    this.readers = users ? [] : drawReaders(around, this.history);
    this.drains = new Drains(world, this.consumers, exact ? 1 + swarm.clockSpread : undefined);
    this.deployments = discovery && new Deployments(around, discovery.drainMs, sessions, this.drains);
    if (discovery) new MassFailures(around, discovery.cutMs, this.sessions);
    if (discovery) new Maintenance(around, sessions);
    if (workloads.releases(world)) new CanaryReleases(around);
    if (drawProposers(world.random('proposers'))) new Proposers(around, this.proposals);
    if (workloads.tenants(world)) new Tenants(around, users);
    this.webhooks = drawWebhooks(world.random('webhooks')) ? new Webhooks(around) : undefined;
    this.population = users ? new Population(world, members, swarm.electionTicks * tickMs) : undefined;
    this.faults = new Faults(world, swarm, network, roster, calls, reshaping !== undefined);
    this.slowDisks = new SlowDisks(world, swarm, roster, this.faults);
    if (!users && reportBacklogs(world, roster, this.faults)) this.alarms.expected.add('overload');
    if (!users && fillDisks(world, roster, this.faults))
      for (const kind of ['disk', 'diskfull', 'aside'] as const) this.alarms.expected.add(kind);
    this.aimed = new TargetedFaults(world, swarm, members, calls, this.history, this.faults);
    new Contest(world, swarm, network, members, calls, this.faults, around.nextTag);
    new LossyLinks(world, network, members, calls, this.faults);
    const losing = workloads.losses(world);
    this.losses = losing && new Losses(world, losing, roster, this.faults, reshaping !== undefined);
    const ghosts = new MessageReplays(world, swarm, roster, this.faults, losing !== undefined);
    network.replayDelay = (delivery) => ghosts.onCarried(delivery);
    const mixture = workloads.versions(world);
    this.versions = mixture && new Versions(world, mixture, roster);
    if (mixture) world.trace.note('has mixed versions', 'seed', JSON.stringify(mixture));
    for (const member of members) {
      this.versions?.install(member);
      member.start();
    }
    if (!reshaping) return;
    world.trace.note('has membership changes', 'seed', JSON.stringify(reshaping));
    const operators = new Operators(world, reshaping, roster, calls, (id, name) => {
      const newcomer: Origin = { bootstraps: false, members: (known) => operators.joinResponse(id, name, known) };
      const member = new SimMember(world, swarm, network, newcomer, id, name, events);
      this.versions?.install(member);
      roster.add(member);
      return member;
    });
    this.operators = operators;
  }

  nextTag(): string {
    return `op${++this.tags}`;
  }

  run(): Promise<Report> {
    return this.population ? inSimulatedProcess(this.world, this.roster, () => this.live()) : this.live();
  }

  private async live(): Promise<Report> {
    const { world } = this;
    await world.advance(this.swarm.faultyMs);
    if (this.population) this.population.active = false;
    // Skip the majority loss in seeds with membership changes, where the majority is rarely well defined.
    const most = this.losses?.losing.most === true && !this.operators;
    if (most && !world.violation) {
      // Stop the upgrades, because a member that restarts every second never concludes that it is unrecoverable.
      this.versions?.finish();
      await this.losses?.loseMajority();
    } else if (!world.violation) await new Liveness(this).run();
    if (!most && !world.violation)
      await world.during(new SnapshotChecker(world).check(this.members.filter(({ up }) => up)));
    for (const { replica } of this.members) if (replica && !most) this.usage.recount(replica.machine);
    for (const consumer of [...this.consumers, ...this.readers]) consumer.close();
    const running = this.members.filter(({ up }) => up);
    if (!most && !this.population && !world.violation)
      await new CheckCoverage(world, this.swarm, this.network, running).run();
    return {
      violation: world.violation,
      traceHash: world.trace.hash,
      stateHash: this.states.hash,
      simulatedMs: world.now,
      events: world.events,
      calls: this.calls.made,
      acknowledged: this.calls.acknowledged,
      terms: this.leaders.count,
      changes: this.memberships.changes,
      trips: this.guards.trips,
      drains: this.drains.answered,
      completeDrains: this.drains.complete,
      told: this.consumers.reduce((sum, { told }) => sum + told, 0),
      judged: this.population?.judged,
      lastLines: world.trace.last(200),
    };
  }

  /** Runs the checkers after every event. */
  private look(scope: Scope): void {
    for (const member of this.roster.all) {
      const { replica } = member;
      // An event of one member changes no other.
      if (!replica || (member.scope !== scope && scope !== this.world.always)) continue;
      this.observe(member);
      const raft = replica.components.consensus.raft;
      this.invariants.onStep(raft);
      this.leaders.onStep(raft);
      this.authority.onStep(raft);
      this.quorums.onStep(raft);
      this.stickiness.onStep(raft);
      this.memberships.onStep(raft);
      this.permanence.onStep(raft);
      this.promises.onStep(raft);
      this.elections.onStep(raft);
      this.lostData.onStep(member, raft);
      this.logs.onStep(raft);
      this.states.onStep(member);
      this.alarms.onStep(member);
      this.oldState.onStep(member);
      this.levels.onStep(member);
      this.aimed.onStep(member);
    }
    this.stickiness.onEventOver();
  }

  /** Hooks into a new state machine's apply, after comparing its loaded state with the history. */
  private observe(member: SimMember): void {
    const { replica } = member;
    if (!replica) return;
    const { machine } = replica;
    if (this.machines.has(machine)) return;
    this.machines.add(machine);
    this.states.onLoaded(member);
    this.invariants.onLoaded(member.id, machine);
    this.usage.recount(machine);
    this.population?.permissions.observe(machine);
    const apply = machine.apply.bind(machine);
    machine.apply = (batch, own) => {
      const applied = apply(batch, own);
      this.invariants.onApplied(member.id, machine, applied);
      const entry = this.history.describe(member.id, replica.components.consensus.raft.state.term, batch, applied);
      const known = this.history.entries[batch.index];
      if (known) this.committed.onApplied(known, entry);
      else {
        this.history.add(entry, applied);
        this.permanence.onApplied(entry.index, entry.term);
        this.exactlyOnce.onApplied(applied);
        this.leases.onApplied(batch, applied);
        this.guards.onApplied(batch, applied);
        this.healths.onApplied(applied);
        this.marks.onApplied(batch, applied);
        this.locks.onApplied(applied);
        this.consulRegistry.onApplied(batch, applied);
        this.judgements.onApplied(applied);
        this.proposals.onApplied(applied);
        this.usage.onCommitted(machine, batch, applied);
      }
      this.usage.onApplied(machine, applied, batch.level !== undefined);
      return applied;
    };
  }
}

function times<T>(count: number, make: (i: number) => T): T[] {
  return Array.from({ length: count }, (_, i) => make(i));
}
