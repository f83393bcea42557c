/** Collects all measurements and saves them to a file. */
import { spawnSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import os from 'node:os';
import { fileURLToPath } from 'node:url';
import type { StoreKind } from './cluster/cluster.js';
import type { Measured, Row } from './rows/row.js';
import { type RowResult, verdictOf } from './table.js';

/** TLS results have their own file. */
const fileOf = (tls: boolean) => fileURLToPath(new URL(tls ? 'results-tls.json' : 'results.json', import.meta.url));

type StoreName = StoreKind['name'];

interface Entry extends Measured {
  readonly run: number;
  readonly store: StoreName;
}

export class Results {
  private readonly entries = new Map<Row, Entry[]>();

  add(row: Row, store: StoreName, run: number, measured: Measured): void {
    const all = this.entries.get(row) ?? [];
    all.push({ run, store, ...measured });
    this.entries.set(row, all);
  }

  value(row: string, store: StoreName, run: number): number | undefined {
    for (const [{ name }, entries] of this.entries)
      if (name === row) return entries.find((entry) => entry.store === store && isOf(entry, run))?.value;
    return undefined;
  }

  get rows(): RowResult[] {
    return [...this.entries].map(([row, entries]) => {
      const of = (store: StoreName) =>
        entries.filter((entry) => entry.store === store && !Number.isNaN(entry.value)).map(({ value }) => value);
      const failures = entries.flatMap(({ store, run, failures: sentences }) =>
        sentences.map((sentence) => `${row.name}, ${store}, run ${run}: ${sentence}`),
      );
      const { name, about, unit, better, bar, absolute = false, isCost = false } = row;
      return {
        ...{ name, about, unit, better, absolute, isCost, failures },
        ...(bar === undefined ? {} : { bar }),
        etcd: of('etcd'),
        quorate: of('quorate'),
      };
    });
  }

  get failures(): string[] {
    return this.rows.flatMap(({ failures }) => failures);
  }

  /** Writes bench/results.json or bench/results-tls.json. */
  save(options: { readonly tls: boolean }, stores: readonly StoreKind[]): void {
    const rows = this.rows.map((row) => ({ ...row, verdict: verdictOf(row) }));
    const details = [...this.entries].map(([{ name }, entries]) => [name, entries] as const);
    const content = {
      measuredAt: new Date().toISOString(),
      commit: spawnSync('git', ['rev-parse', '--short', 'HEAD'], { encoding: 'utf8' }).stdout?.trim(),
      machine: {
        processors: os.cpus().length,
        model: os.cpus()[0]?.model,
        memoryGiB: Math.round(os.totalmem() / 2 ** 30),
        kernel: os.release(),
        node: process.version,
      },
      versions: Object.fromEntries(stores.map((store) => [store.name, store.version()])),
      options,
      rows,
      details: Object.fromEntries(details),
    };
    writeFileSync(fileOf(options.tls), `${JSON.stringify(content, rounded, 2)}\n`);
  }
}

/** Whether the entry belongs to this run and has a value. */
function isOf(entry: Entry, run: number): boolean {
  return entry.run === run && !Number.isNaN(entry.value);
}

function rounded(_key: string, value: unknown): unknown {
  return typeof value === 'number' && !Number.isInteger(value) ? Number(value.toPrecision(5)) : value;
}
