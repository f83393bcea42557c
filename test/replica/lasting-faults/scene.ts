/** Real replicas in virtual time, with a client and a reader on each. It replaces `performance.now` and `setInterval`. */
import { onTestFinished, vi } from 'vitest';
import { present } from '../../../src/base/assert.js';
import type { LeaseId } from '../../../src/base/ids.js';
import type { MemberReplica } from '../../../src/replica/replica.js';
import { Freshness } from '../../../src/server/call/freshness.js';
import { MemoryCluster, type Options, put, type RecordedResponse, type TestMember, tickMs } from '../harness.js';
import { BusyWatch } from './busy-watch.js';
import { type LinkQuality, SlowLink } from './slow-link.js';

const lease = 'renewed' as LeaseId;
const checkMs = 250;

/** What one member was asked to do in one round. */
export interface Attempt {
  readonly at: number;
  readonly member: TestMember;
  readonly write: RecordedResponse;
}

export class Scene {
  readonly attempts: Attempt[] = [];
  private readonly keepAlives: RecordedResponse[] = [];
  /** When each version of the key was first acknowledged or visible on any member. */
  private readonly versionTimes: number[] = [0];
  private readonly freshness = new Map<MemberReplica, Freshness>();
  private readonly watches = new Map<MemberReplica, BusyWatch>();
  readonly slowLinks: SlowLink[] = [];
  /** The value of each write. */
  value: string | Uint8Array = 'value';
  /** Called on every tick. */
  observe = (): void => {};

  private constructor(
    readonly cluster: MemoryCluster,
    readonly electionMs: number,
    private readonly ttlMs: number,
  ) {}

  static async start(electionMs = 1_000, ttlMs = 3_000, options: Options = {}): Promise<Scene> {
    const cluster = await MemoryCluster.start({ electionTicks: electionMs / tickMs, comparesClocks: true, ...options });
    Object.defineProperty(performance, 'now', { value: () => cluster.now, configurable: true });
    vi.useFakeTimers({ toFake: ['setInterval', 'clearInterval'] });
    onTestFinished(async () => {
      vi.useRealTimers();
      Reflect.deleteProperty(performance, 'now');
      for (const member of cluster.running) await member.crash();
    });
    const scene = new Scene(cluster, electionMs, ttlMs);
    await cluster.tick(10);
    scene.leader.submit({ kind: 'leaseGrant', id: lease, ttlMs });
    await scene.run(2_000);
    return scene;
  }

  get leader(): TestMember {
    return present(this.cluster.leader, 'there is a leader');
  }

  get hasLostLease(): boolean {
    return this.keepAlives.some(
      ({ outcome }) => outcome?.result.kind === 'leaseKeepAlive' && outcome.result.ttlsMs[0] === 0,
    );
  }

  freshnessOf({ running }: TestMember): Freshness {
    const known = this.freshness.get(running);
    if (known) return known;
    // Restarted members are this old at most.
    const freshness = new Freshness(running, { ageAtStartMs: this.cluster.now });
    this.freshness.set(running, freshness);
    return freshness;
  }

  /** Opens the watch on the first call. */
  watchOf(member: TestMember): BusyWatch {
    const watch = this.watches.get(member.running) ?? new BusyWatch(this.freshnessOf(member));
    this.watches.set(member.running, watch);
    return watch;
  }

  slowDown(from: TestMember, to: TestMember, quality: LinkQuality): SlowLink {
    const link = new SlowLink(this.cluster, from, to, quality);
    this.slowLinks.push(link);
    return link;
  }

  /** The time since another member first had a write that this one lacks. */
  trueAgeMs(member: TestMember): number {
    const { now } = this.cluster;
    return now - (this.versionTimes[member.versionOf('key') + 1] ?? now);
  }

  /** Writes and renews through every member, as often as a client renews. */
  async run(ms: number, { isIdle = false } = {}): Promise<void> {
    const { cluster } = this;
    const roundMs = Math.min(500, tickMs * Math.floor(this.ttlMs / 3 / tickMs));
    for (const end = cluster.now + ms; cluster.now < end; ) {
      if (!isIdle && cluster.now % roundMs === 0) this.sendRound();
      for (const link of this.slowLinks) link.tick();
      await cluster.tick();
      for (const member of cluster.running) {
        while (this.versionTimes.length <= member.versionOf('key')) this.versionTimes.push(cluster.now);
        if (!member.isPaused && cluster.now % Math.max(checkMs, member.timerMs) === 0) this.freshnessOf(member).check();
        this.watches.get(member.running)?.tick(member.running.machine.revision);
      }
      if (this.watches.size > 0 && cluster.now % checkMs === 0) vi.advanceTimersByTime(checkMs);
      this.observe();
    }
  }

  private sendRound(): void {
    for (const member of this.cluster.running) {
      if (member.isPaused) continue;
      this.keepAlives.push(member.submit({ kind: 'leaseKeepAlive', ids: [lease] }, 1_000));
      this.attempts.push({ at: this.cluster.now, member, write: member.submit(put('key', this.value), 1_000) });
    }
  }
}
