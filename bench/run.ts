/** Runs the benchmark rows, alternating between etcd and Quorate, each time with fresh data. */
import { spawnSync } from 'node:child_process';
import { tmpdir } from 'node:os';
import type { BenchOptions } from './arguments.js';
import { isNamed } from './arguments.js';
import { Cluster, type StoreKind } from './cluster/cluster.js';
import type { Results } from './results.js';
import type { Measured, Row, Setting, Stage } from './rows/row.js';
import { quantity } from './table.js';

export function wantedRows(stage: Stage, { only, quick }: BenchOptions): Row[] {
  return stage.rows.filter((row) => (only.length > 0 ? isNamed(row.name, only) : !quick || row.quick === true));
}

/** Runs every stage on every store. `report` receives progress lines. */
export async function runAll(
  stages: readonly Stage[],
  stores: readonly StoreKind[],
  options: BenchOptions,
  results: Results,
  report: (line: string) => void,
): Promise<void> {
  for (let run = 1; run <= options.runs; run++) {
    const notes = new Map<string, number>();
    for (const stage of stages) {
      const rows = wantedRows(stage, options);
      if (rows.length === 0) continue;
      for (const store of stores) {
        report(`run ${run} of ${options.runs}, ${stage.name}, ${store.name}`);
        await runStage(stage, rows, store, run, notes, options, results, report);
      }
    }
  }
}

function reportMeasured(report: (line: string) => void, name: string, value: string, measured: Measured): void {
  const { details = {}, failures } = measured;
  const more = Object.entries(details).map(([detail, number]) => `${detail} ${quantity(number, '/s').slice(0, -2)}`);
  report(`  ${name.padEnd(22)} ${value.padStart(12)}   ${more.join(', ')}`);
  for (const message of failures) report(`    FAILED: ${message}`);
}

function warmUpOf(ms: number): number {
  return Math.min(1_000, ms / 3);
}

async function runStage(
  stage: Stage,
  rows: readonly Row[],
  store: StoreKind,
  run: number,
  notes: Map<string, number>,
  { quick, runs, seconds, directory }: BenchOptions,
  results: Results,
  report: (line: string) => void,
): Promise<void> {
  const record = (row: Row, measured: Measured): void => {
    results.add(row, store.name, run, measured);
    reportMeasured(report, row.name, quantity(measured.value, row.unit), measured);
  };
  // Flush the previous stage's dirty pages, so that they do not slow this one.
  spawnSync('sync');
  let cluster: Cluster | undefined;
  try {
    cluster = await Cluster.start(store, directory ?? tmpdir());
    const ms = seconds * 1_000;
    const setting: Setting = {
      ...{ cluster, ms, quick, runs, notes },
      warmUpMs: warmUpOf(ms),
      earlier: (row, of) => results.value(row, of, run),
    };
    await stage.prepare(setting);
    for (const row of rows) record(row, await row.measure(setting).catch(failed));
  } catch (error) {
    for (const row of rows) record(row, failed(error));
  } finally {
    await cluster?.stop();
  }
}

/** Records an error as a failed row, so that a long run can continue. */
function failed(error: unknown): Measured {
  return { value: Number.NaN, failures: [error instanceof Error ? error.message : String(error)] };
}
