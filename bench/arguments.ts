import path from 'node:path';
import { parseArgs } from 'node:util';

/** Options for comparing this checkout with another. */
export interface Against {
  readonly checkout: string;
  /** No new round starts after this many minutes. */
  readonly minutes: number;
  /** The tolerated regression of a row, in percent. */
  readonly worst: number;
  /** Enables authentication on this checkout's members. */
  readonly users?: boolean;
  /** The number of unmeasured warm-up slices per row. */
  readonly warmUps?: number | undefined;
  /** The file that all samples are written to. */
  readonly file: string | undefined;
}

export interface BenchOptions {
  readonly quick: boolean;
  readonly list: boolean;
  /** Alternating runs of each store. */
  readonly runs: number;
  /** How long each load is measured. */
  readonly seconds: number;
  /** The rows to run. If empty, all rows, or those of a quick run. */
  readonly only: readonly string[];
  /** The parent of the data directories. */
  readonly directory: string | undefined;
  /** If set, only this store is measured. */
  readonly store: 'etcd' | 'quorate' | undefined;
  readonly help: boolean;
  /** Enables TLS for members and load. With `against`, only for this checkout. */
  readonly tls: boolean;
  /** If undefined, Quorate is compared with etcd. */
  readonly against: Against | undefined;
}

export const usageText = `npm run bench -- [options]
  --quick            run the main rows with short loads, in about three minutes
  --only row,row     run only these rows; a name may end in * (put-*)
  --runs N           alternating runs of each store (default 5; quick 1)
  --seconds S        how long each load is measured (default 5; quick 1.5)
  --store NAME       measure only etcd or only quorate
  --tls              use TLS on both ports; with --against only for this checkout, so --against . --tls measures TLS
  --directory DIR    create data directories here, on the disk to measure (default: the temporary directory)
  --list             list all rows

npm run bench -- --against DIR [options]
  Compares this checkout with the built checkout in DIR, by the members' CPU time for the same requests.
  Exits with 1 if a row has no verdict or is significantly worse than --worst allows.
  --only row,row     run only these rows; see --list
  --minutes M        start no round after this time (default 10); a verdict needs six rounds
  --worst P          tolerated regression of a row, in percent (default 3)
  --users            enable authentication and the audit log for this checkout, so --against . --users measures them
  --warm-up N        unmeasured slices per row (default 1); with few, JIT compilation is part of the cost
  --json FILE        write all samples to this file
  --directory DIR    as above`;

/** @throws Error if the arguments are invalid */
export function parseBenchArguments(args: readonly string[]): BenchOptions {
  const { values } = parseArgs({
    args: [...args],
    options: {
      quick: { type: 'boolean', default: false },
      list: { type: 'boolean', default: false },
      help: { type: 'boolean', default: false },
      tls: { type: 'boolean', default: false },
      runs: { type: 'string' },
      seconds: { type: 'string' },
      only: { type: 'string', default: '' },
      directory: { type: 'string' },
      store: { type: 'string' },
      against: { type: 'string' },
      minutes: { type: 'string' },
      worst: { type: 'string' },
      users: { type: 'boolean' },
      'warm-up': { type: 'string' },
      json: { type: 'string' },
    },
  });
  const { quick, list, help, tls, directory, store } = values;
  if (store !== undefined && store !== 'etcd' && store !== 'quorate')
    throw new Error(`--store must be etcd or quorate, not ${store}`);
  const runs = parseInteger('runs', values.runs) ?? (quick ? 1 : 5);
  return {
    ...{ quick, list, help, tls, directory, store, runs, against: againstOf(values) },
    seconds: positive('seconds', values.seconds) ?? (quick ? 1.5 : 5),
    only: values.only.split(',').filter((name) => name !== ''),
  };
}

const ofComparison = ['minutes', 'worst', 'json', 'users', 'warm-up'] as const;
const ofStores = ['quick', 'runs', 'seconds', 'store'] as const;

type Values = Readonly<Partial<Record<string, string | boolean>>>;

function againstOf(values: Values): Against | undefined {
  const { against, minutes, worst, json } = values;
  const foreign = (against === undefined ? ofComparison : ofStores).find((name) => values[name]);
  if (foreign) throw new Error(`--${foreign} ${against === undefined ? 'needs' : 'does not go with'} --against`);
  if (typeof against !== 'string') return undefined;
  return {
    checkout: path.resolve(against),
    minutes: positive('minutes', minutes) ?? 10,
    worst: positive('worst', worst) ?? 3,
    ...(values.users === true && { users: true }),
    warmUps: positive('warm-up', values['warm-up']),
    file: typeof json === 'string' ? json : undefined,
  };
}

function positive(name: string, text: string | boolean | undefined): number | undefined {
  if (text === undefined) return undefined;
  const value = Number(text);
  if (!(value > 0)) throw new Error(`--${name} must be a positive number, not ${text}`);
  return value;
}

export function parseInteger(name: string, text: string | boolean | undefined): number | undefined {
  const value = positive(name, text);
  if (value !== undefined && !Number.isInteger(value)) throw new Error(`--${name} must be a whole number`);
  return value;
}

/** Whether a row matches one of the names, which may end in `*`. */
export function isNamed(row: string, names: readonly string[]): boolean {
  return names.some((name) => (name.endsWith('*') ? row.startsWith(name.slice(0, -1)) : row === name));
}
