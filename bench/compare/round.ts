/** One round: starts a fresh cluster from each checkout and alternates the same loads between them. */

import { median } from '../../test/support/median.js';
import { Cluster, type StoreKind } from '../cluster/cluster.js';
import { runOnce } from '../loads/closed-loop.js';
import { puts } from '../rows/calls.js';
import type { Comparison, Side } from './comparison.js';
import type { Load, Session, Slice } from './loads.js';

/** The ABBA order makes any steady drift in the host or the members affect both sides equally. */
const turns = [0, 1, 1, 0] as const;
/** With few rows, the slices are repeated until they have taken as long as the setup, but at most this often. */
const maxRepeats = 8;

export interface Row {
  readonly load: Load;
  readonly comparison: Comparison;
}

/** The measurements of one side under one load in this round. */
class Player {
  private readonly slices: Slice[] = [];
  private cpuSeconds = 0;
  private term = '';

  constructor(
    readonly cluster: Cluster,
    private readonly load: Load,
    private readonly session: Session,
  ) {}

  static async open(cluster: Cluster, load: Load): Promise<Player> {
    const session = await load.open(cluster);
    const player = new Player(cluster, load, session);
    player.term = (await cluster.state()).term;
    return player;
  }

  async play(): Promise<void> {
    this.slices.push(await this.session.run());
  }

  /** Measures the members' CPU time until the returned function is called, including background work between slices. */
  async meter(): Promise<() => Promise<void>> {
    const before = await this.cluster.cpuSeconds();
    return async () => {
      this.cpuSeconds += (await this.cluster.cpuSeconds()) - before;
    };
  }

  /** Discards the warm-up slices. */
  reset(): void {
    this.slices.length = 0;
  }

  async failures(): Promise<string[]> {
    const { term } = await this.cluster.state();
    const found = this.slices.flatMap(({ failures }) => failures);
    return term === this.term ? found : [...found, 'a new leader was elected during the measurement'];
  }

  get side(): Side {
    const calls = this.load.count * this.slices.length;
    const seconds = this.slices.flatMap((slice) => slice.seconds ?? []);
    const latencies = this.slices.flatMap(({ latencyMs }) => latencyMs ?? []);
    return {
      cost: (1e6 * this.cpuSeconds) / calls,
      ...(seconds.length > 0 ? { perSecond: calls / seconds.reduce((sum, one) => sum + one, 0) } : {}),
      ...(latencies.length > 0 ? { latencyMs: median(latencies) } : {}),
    };
  }

  close(): Promise<void> {
    return this.session.close();
  }
}

/** Writes every key that the rows read. */
export async function fill({ addresses }: Cluster): Promise<void> {
  const filled = await runOnce({ addresses, callers: 64 }, puts);
  if (filled.failed > 0) throw new Error(`the store could not be filled: ${filled.failureMessages().join('; ')}`);
}

/** Adds a sample to each row. `kinds` is the old side, then the new one. `report` is called after each row. */
export async function runRound(
  kinds: readonly [StoreKind, StoreKind],
  rows: readonly Row[],
  round: number,
  directory: string,
  report: (comparison: Comparison) => void,
  warmUps = 1,
): Promise<void> {
  const clusters: Cluster[] = [];
  try {
    const began = performance.now();
    const started = await Promise.allSettled(kinds.map((kind) => Cluster.start(kind, directory)));
    for (const one of started) if (one.status === 'fulfilled') clusters.push(one.value);
    for (const one of started) if (one.status === 'rejected') throw one.reason;
    await Promise.all(clusters.map(fill));
    const readyMs = performance.now() - began;
    for (const { load, comparison } of rows) {
      await runRow(clusters, load, comparison, round, readyMs / rows.length, warmUps).catch((error: unknown) => {
        comparison.failures.push(`round ${round}: ${error instanceof Error ? error.message : String(error)}`);
      });
      report(comparison);
    }
  } finally {
    await Promise.all(clusters.map((cluster) => cluster.stop()));
  }
}

async function runRow(
  clusters: readonly Cluster[],
  load: Load,
  comparison: Comparison,
  round: number,
  minMs: number,
  warmUps: number,
): Promise<void> {
  const players: Player[] = [];
  try {
    for (const cluster of clusters) players.push(await Player.open(cluster, load));
    const [old, now] = players;
    if (!old || !now) throw new Error('a comparison has two sides');
    for (let slice = 0; slice < warmUps; slice++) for (const player of players) await player.play();
    for (const player of players) player.reset();
    const ends = await Promise.all(players.map((player) => player.meter()));
    const began = performance.now();
    for (let times = 0; times === 0 || (times < maxRepeats && performance.now() - began < minMs); times++)
      for (const turn of turns) await players[(turn + round + times) % 2]?.play();
    await Promise.all(ends.map((end) => end()));
    const failures = [...(await old.failures()), ...(await now.failures())];
    if (failures.length === 0) comparison.samples.push({ old: old.side, new: now.side });
    else comparison.failures.push(...failures.map((message) => `round ${round}: ${message}`));
  } finally {
    await Promise.all(players.map((player) => player.close()));
  }
}
