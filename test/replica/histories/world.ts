/**
 * Members with real replicas and real peer connections on loopback, but with disks in memory and virtual time. A test
 * chooses each process's name, address, member list and disk, as an operator would.
 */
import { setImmediate as turn } from 'node:timers/promises';
import { vi } from 'vitest';
import type { Key, MemberId, Revision } from '../../../src/base/ids.js';
import { type Log, silentLog } from '../../../src/base/log.js';
import { type Random, seededRandom } from '../../../src/base/random.js';
import { HistoryAlarm, summaryOf } from '../../../src/member/history-alarm.js';
import { clusterIdOf, memberIdOf } from '../../../src/member/settings/identity.js';
import { replicaBounds } from '../../../src/replica/bounds.js';
import { MemberReplica } from '../../../src/replica/replica.js';
import { GrpcTransport } from '../../../src/replica/transport/grpc.js';
import type { MemberInfo } from '../../../src/replica/types.js';
import { lastRunOf } from '../../../src/storage/outdated.js';
import { MemoryDisk, MemoryStore } from '../../support/memory-store.js';
import { freePorts } from '../../support/ports.js';
import { put, wholeRange } from '../harness.js';

export const tickMs = 100;
export const electionTicks = 10;
const clusterId = clusterIdOf('quorate');

/** A data directory, and what the test knows about it. */
export class Directory {
  disk = new MemoryDisk();
  /** The keys that it has held after a clean stop. A power failure takes the latest ones out of the state for a while. */
  readonly held = new Set<string>();
  /** The keys in the state when it last ran, in the order in which they were written. */
  keys: readonly string[] = [];
  historyId: number | undefined;
  isOldCopy = false;
  /** The ID that the cluster gave its member, if that has joined. */
  joinedAs: MemberId | undefined;

  constructor(readonly name: string) {}

  /** Its member must be stopped. */
  copy(): Directory {
    const { keys, historyId, joinedAs } = this;
    const copy = Object.assign(new Directory(this.name), { keys, historyId, joinedAs });
    copy.disk = this.disk.crash(Number.POSITIVE_INFINITY);
    this.disk = this.disk.crash(Number.POSITIVE_INFINITY);
    copy.isOldCopy = true;
    return copy;
  }
}

export type Exit = 'outdated' | 'duplicate' | 'unrecoverable' | 'removed';

interface StartOptions {
  /** How long it takes to load the data, if there is any. */
  readonly loadTicks?: number;
  readonly members?: readonly MemberInfo[];
}

/** An address at which the member with one name runs. */
export class Host {
  directory: Directory;
  /** The members in its settings. */
  list: readonly Host[] = [];
  process: { replica: MemberReplica; transport: GrpcTransport; store: MemoryStore; alarm: HistoryAlarm } | undefined;
  exit: Exit | undefined;
  /** When the process was launched, in virtual time. */
  startedAt = 0;
  /** When a process was last seen running here without keys. */
  emptyUntil = Number.NEGATIVE_INFINITY;
  /** Set while the process holds its directory's lock, and loads the data. */
  loading: { ticks: number; readonly transport: GrpcTransport; finish(): Promise<void> } | undefined;
  readonly messages: string[] = [];
  private observed: MemberReplica | undefined;

  constructor(
    private readonly world: World,
    readonly label: string,
    readonly info: MemberInfo,
  ) {
    this.directory = new Directory(info.name);
  }

  get replica(): MemberReplica | undefined {
    return this.process?.replica;
  }

  get alarm(): string | undefined {
    return this.replica?.alarms.find(({ kind }) => kind === 'history')?.message;
  }

  /** Asks the cluster of `via` for an ID, and starts with a new directory. Returns false if it gets none. */
  async join(via: Host, replaces?: MemberId): Promise<boolean> {
    const { name, clientAddress, peerAddress } = this.info;
    const change = { kind: 'add', name, clientAddress, peerAddress, promote: true, replaces } as const;
    let id: MemberId | 'failed' | undefined;
    via.replica?.changeMembership(change, performance.now() + 2_000).then(
      (added) => (id = added),
      () => (id = 'failed'),
    );
    while (id === undefined && via.replica) await this.world.tick();
    if (typeof id !== 'number' || !via.replica) return false;
    this.directory = Object.assign(new Directory(name), { joinedAs: id });
    await this.start({ members: via.replica.members });
    return true;
  }

  /** @param members the join response, which replaces the list in the settings */
  async start({ loadTicks = 0, members: joined }: StartOptions = {}): Promise<void> {
    if (this.process || this.loading) return;
    const { world, directory } = this;
    const info = { ...this.info, id: directory.joinedAs ?? this.info.id };
    const bootstraps = directory.joinedAs === undefined;
    const record = (_fields: object, message: string) => void this.messages.push(message);
    const log: Log = { ...silentLog, info: record, warn: record };
    this.startedAt = performance.now();
    const onFatal = (error: unknown) => world.crashes.push(`${this.label}: ${error instanceof Error && error.stack}`);
    const exit = (reason: Exit) => () => {
      this.exit ??= reason;
      // A real member stops at once, and does not go on until the end of the tick.
      replica.components.loop.stop();
    };
    this.exit = undefined;
    const identity = { clusterId, memberId: info.id, memberName: info.name };
    const store = new MemoryStore(directory.disk, { onFatal, now: () => ++world.starts * 1_000 });
    const stored = await store.open(identity);
    const members = joined ?? this.list.map((each) => (each === this ? info : each.info));
    const transport: GrpcTransport = new GrpcTransport({
      self: info,
      peers: members.flatMap(({ id, name, peerAddress: address }) => (id === info.id ? [] : { id, name, address })),
      clusterId,
      incarnation: stored.incarnation,
      peerStatus: () => replica.peerStatus,
      waitsToBootstrap: bootstraps && stored.lastIndex === 0,
      lastRun: lastRunOf(stored),
      onOutdated: exit('outdated'),
      onDuplicate: exit('duplicate'),
      summary: () => summaryOf({ replica, transport, self: info }),
      onOtherCluster: (other) => alarm.onOtherCluster(other),
      log,
    });
    if (stored.lastIndex > 0) await transport.announceLoading();
    const now = () => performance.now();
    const replica: MemberReplica = await MemberReplica.open({
      identity,
      members,
      bootstraps,
      incarnation: stored.incarnation,
      store,
      stored,
      transport,
      tickMs,
      heartbeatTicks: 2,
      electionTicks,
      retentionMs: undefined,
      // Members that have missed a few entries get a snapshot.
      keepLogBytes: world.keepLogBytes,
      bounds: { ...replicaBounds, trimEntries: 2, trimPoints: 1, untruncatedLogBytes: world.keepLogBytes },
      random: seededRandom(Math.floor(world.random() * 2 ** 32)),
      scheduler: {
        now,
        wall: Date.now,
        defer: (callback) => setImmediate(() => this.replica === replica && callback()),
        afterResponses: (callback) => callback(),
      },
      log: silentLog,
      onFatal,
      onUnrecoverable: exit('unrecoverable'),
      onRemoved: exit('removed'),
    });
    const alarm = new HistoryAlarm({ self: info, settingsFile: 'cluster.yml', replica, transport, now });
    const finish = () => {
      this.loading = undefined;
      this.process = { replica, transport, store, alarm };
      return replica.start();
    };
    if (loadTicks > 0 && stored.lastIndex > 0) this.loading = { ticks: loadTicks, transport, finish };
    else await finish();
  }

  async stop(how: 'cleanly' | 'by a power failure' = 'cleanly'): Promise<void> {
    const { process, directory, loading } = this;
    if (loading) {
      this.loading = undefined;
      directory.disk = directory.disk.crash();
      await loading.transport.stop();
    }
    if (!process) return;
    this.observe();
    if (how === 'cleanly') {
      for (const key of directory.keys) directory.held.add(key);
      await process.replica.stop();
      await process.store.sync();
    } else process.replica.components.loop.stop();
    this.process = undefined;
    directory.disk = directory.disk.crash();
    await process.transport.stop();
  }

  /** Writes a new key without waiting for the result. */
  write(): void {
    const { replica, world } = this;
    const key = `key/${++world.writes}`;
    replica?.submit(put(key), '', performance.now() + 5_000, (error) => {
      if (!error) world.acknowledged.add(key);
    });
  }

  observe(): void {
    const { replica, directory } = this;
    if (!replica) return;
    const before = directory.keys;
    const { items } = replica.machine.range({ ...wholeRange, key: 'key/' as Key, end: 'key0' as Key });
    const byRevision = (a: { modRevision: Revision }, b: { modRevision: Revision }) => a.modRevision - b.modRevision;
    directory.keys = items.toSorted(byRevision).map(({ key }) => key);
    if (directory.keys.length === 0) this.emptyUntil = performance.now();
    // The first look after a start may find fewer keys than the last one before a power failure.
    if (this.observed === replica) for (const key of before) if (!directory.keys.includes(key)) directory.held.add(key);
    this.observed = replica;
    directory.historyId = replica.components.consensus.raft.committedMembership.historyId;
  }
}

export class World {
  readonly hosts: Host[] = [];
  readonly crashes: string[] = [];
  readonly acknowledged = new Set<string>();
  starts = 0;
  writes = 0;

  constructor(
    readonly random: Random,
    readonly keepLogBytes = 0,
  ) {}

  /** Returns hosts for n1, n2 and so on, whose settings list the first `listed` of them. */
  async site(label: string, count: number, listed = count): Promise<Host[]> {
    const hosts = (await freePorts(count)).map((port, at) => {
      const name = `n${at + 1}`;
      const id: MemberId = memberIdOf('quorate', name);
      const info = { id, name, clientAddress: `${label}-${name}:7101`, peerAddress: `127.0.0.1:${port}` };
      return new Host(this, `${label}/${name}`, info);
    });
    for (const host of hosts) host.list = hosts.slice(0, listed);
    this.hosts.push(...hosts);
    return hosts;
  }

  /** Time must be frozen. Loopback delivers at once, so a few turns of the event loop finish what a tick has begun. */
  async tick(ticks = 1): Promise<void> {
    for (let done = 0; done < ticks; done++) {
      vi.advanceTimersByTime(tickMs);
      for (const { loading } of this.hosts) if (loading && --loading.ticks === 0) await loading.finish();
      for (const { process } of this.hosts) {
        process?.replica.tick();
        process?.alarm.update();
      }
      for (let turns = 0; turns < 8; turns++) await turn();
      for (const host of this.hosts) if (host.exit) await host.stop();
    }
  }

  async until(what: string, condition: () => unknown, ticks = 30 * electionTicks): Promise<void> {
    for (let done = 0; !condition(); done++) {
      if (done === ticks) throw new Error(`${ticks} ticks were not enough until ${what}; ${this.crashes.join()}`);
      await this.tick();
    }
  }

  /** Writes through a host, and waits for the acknowledgment. */
  async written(host: Host): Promise<void> {
    await this.until(`${host.label} has a leader`, () => host.replica?.status().leader);
    host.write();
    const key = `key/${this.writes}`;
    await this.until(`${host.label} has acknowledged a write`, () => this.acknowledged.has(key));
  }

  async stop(): Promise<void> {
    for (const host of this.hosts) await host.stop('by a power failure');
  }
}
