/**
 * Looks after the checks that agents have registered, each on one of the members: makes those that are made from here, tells when one was not told in time, and
 * removes services that were critical for too long. What it finds is written as if the agent had said so.
 */
import type { Boundary } from '../../../base/faults.js';
import type { Key, MemberId } from '../../../base/ids.js';
import type { Log } from '../../../base/log.js';
import { type Clock, systemClock } from '../../../health/clock.js';
import { Gate } from '../../../health/gate.js';
import { Shares } from '../../../health/shares.js';
import type { InstanceMirror, InstanceSubscriber } from '../../../instances/mirror.js';
import { current } from '../../../instances/range-query.js';
import { agentOfVersion, type CheckRecord } from '../../../model/agent-record.js';
import type { KeyVersion } from '../../../model/key-version.js';
import { CommandQueue } from '../../../replica/command-queue.js';
import type { Replica } from '../../../replica/types.js';
import type { Watcher, WatchSink } from '../../../watch/types.js';
import { CheckWriter } from '../check-writer.js';
import { allNodes, nodeAndId, ttlKey, ttlSpan } from '../names.js';
import { nodeOfVersion } from '../views.js';
import { CheckWork } from './check-work.js';

export interface AgentChecksOptions {
  readonly replica: Replica;
  readonly instances: InstanceMirror;
  /** Whether this member can reach another one. */
  readonly isConnected: (member: MemberId) => boolean;
  /** Most probes at once. */
  readonly probes: number;
  readonly log: Log;
  readonly clock?: Clock;
}

export class AgentChecks implements InstanceSubscriber {
  readonly task = 'consul-checks';
  private readonly shares: Shares;
  private readonly gate: Gate;
  private readonly clock: Clock;
  private readonly boundary: Boundary;
  private readonly writer: CheckWriter;
  /** By where they are: an instance, or a node. */
  private readonly works = new Map<Key, Map<string, CheckWork>>();
  /** Those whose services have to tell them, by the key that is there while they do so in time. */
  private readonly told = new Map<Key, CheckWork>();
  private unsubscribe: () => void = () => {};
  private watcher: Watcher | undefined;

  constructor(private readonly options: AgentChecksOptions) {
    const { replica, isConnected, probes, clock = systemClock, log } = options;
    this.clock = clock;
    this.boundary = replica.faults.boundary(this.task);
    this.shares = new Shares({ replica, isConnected, clock, boundary: this.boundary });
    this.gate = new Gate(probes);
    this.writer = new CheckWriter(replica, new CommandQueue(true), clock, log, this.boundary);
  }

  /** Begins when the replica has started. */
  start(): void {
    this.unsubscribe = this.options.instances.subscribe(this);
    this.startWatch();
  }

  stop(): void {
    this.unsubscribe();
    this.watcher?.cancel();
    this.shares.stop();
    this.works.clear();
    this.told.clear();
  }

  onInstance(version: KeyVersion): void {
    const agent = agentOfVersion(version);
    this.settle(version.key, agent?.node ?? '', agent?.checks ?? []);
  }

  onGone(key: Key): void {
    this.settle(key, '', []);
    this.writer.cleanUpAfter(key);
  }

  private startWatch(): void {
    this.boundary.retry('reading nodes', () => this.watch());
  }

  /** Nodes have checks of their own; and the time of one that is told by its service may be over. */
  private watch(): void {
    const { machine, hub } = this.options.replica;
    const everything = { revision: machine.revision, limit: Number.MAX_SAFE_INTEGER };
    const sink: WatchSink = {
      isOwn: true,
      onChanges: (_revision, changes) => {
        for (const change of changes) this.take(change.current);
        return true;
      },
      onCompacted: () => this.startWatch(),
    };
    this.watcher?.cancel();
    this.watcher = hub.watch([allNodes, ttlSpan], machine.revision, sink);
    for (const key of machine.keysAt({ ...allNodes, ...everything }).keys) {
      const version = current(machine, key);
      if (version) this.take(version);
    }
  }

  private take(version: KeyVersion): void {
    this.boundary.retry(version.key, () => this.onRecord(version));
  }

  private onRecord(version: KeyVersion): void {
    const { key, deleted } = version;
    if (!key.startsWith(ttlSpan.key)) {
      const checks = deleted ? [] : nodeOfVersion(version).checks.filter(({ id }) => id !== 'serfHealth');
      this.settle(key, deleted ? '' : nodeOfVersion(version).name, checks);
    } else if (deleted) {
      const [node, id] = nodeAndId(key);
      this.told.get(ttlKey(node, id))?.onLapsed();
    }
  }

  /** These are the checks of an instance or node now. */
  private settle(key: Key, node: string, checks: readonly CheckRecord[]): void {
    const works = this.works.get(key) ?? new Map<string, CheckWork>();
    const isLookedAfter = ({ definition }: CheckRecord) => definition !== undefined;
    const wanted = new Map(checks.filter(isLookedAfter).map((check) => [check.id, check]));
    for (const [id, work] of works) {
      const check = wanted.get(id);
      if (check && work.takes(node, check)) continue;
      works.delete(id);
      if (this.told.get(ttlKey(work.node, id)) === work) this.told.delete(ttlKey(work.node, id));
      this.shares.delete(`${key}\0${id}`);
    }
    for (const [id, check] of wanted) {
      if (works.has(id)) continue;
      const work = new CheckWork(node, check, this.writer, this.clock, this.gate, this.options.replica, this.boundary);
      works.set(id, work);
      if (check.definition?.ttlMs !== undefined) this.told.set(ttlKey(node, id), work);
      this.shares.add(`${key}\0${id}`, work);
    }
    if (works.size > 0) this.works.set(key, works);
    else this.works.delete(key);
  }
}
