import path from 'node:path';
import { parseArgs } from 'node:util';

/** Another checkout to compare this one with. */
export interface Against {
  readonly checkout: string;
  /** When no further round begins. */
  readonly minutes: number;
  /** Percent by which a row may be worse. */
  readonly worst: number;
  /** The members of this checkout have users. */
  readonly users?: boolean;
  /** Slices of each row that are not measured. */
  readonly warmUps?: number | undefined;
  /** Where all samples are written. */
  readonly file: string | undefined;
}

export interface BenchOptions {
  readonly quick: boolean;
  readonly list: boolean;
  /** Alternating runs of each store. */
  readonly runs: number;
  /** How long each load is measured. */
  readonly seconds: number;
  /** Names of rows; empty: all, or those of a quick run. */
  readonly only: readonly string[];
  /** Where data directories are made. */
  readonly directory: string | undefined;
  /** Only one of the stores. */
  readonly store: 'etcd' | 'quorate' | undefined;
  readonly help: boolean;
  /** Members and load speak TLS; with `against`, those of this checkout. */
  readonly tls: boolean;
  /** Without this, Quorate is compared with etcd. */
  readonly against: Against | undefined;
}

export const usageText = `npm run bench -- [options]

  --quick            the most telling rows with short loads, within three minutes
  --only row,row     these rows alone; a name may end in * (put-*)
  --runs N           alternating runs of each store (default 5; quick 1)
  --seconds S        how long each load is measured (default 5; quick 1.5)
  --store NAME       etcd or quorate alone
  --tls              with certificates on both ports; with --against only for this checkout, so that --against . --tls tells what TLS costs
  --directory DIR    where data directories are made: on the disk that is to be measured (default: the system's for temporary files)
  --list             names of all rows

npm run bench -- --against DIR [options]

  compares this checkout with another one that lies built in DIR, by the processor time that members take for the same calls;
  exit code 1 when a row is clearly worse than it may be

  --only row,row     these rows alone, as above; --list tells them
  --minutes M        no round begins later (default 10); six are needed for a verdict
  --worst P          how many percent a row may be worse (default 3)
  --users            this checkout with users and the audit on, so that --against . --users tells what they cost
  --warm-up N        slices of each row before it is measured (default 1); with few, compiling the code is part of the cost
  --json FILE        where all samples are written
  --directory DIR    as above`;

/** @throws Error that says what is wrong with the arguments */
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
    throw new Error(`--store is etcd or quorate, not ${store}`);
  const runs = whole('runs', values.runs) ?? (quick ? 1 : 5);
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
  if (!(value > 0)) throw new Error(`--${name} is a number above 0, not ${text}`);
  return value;
}

export function whole(name: string, text: string | boolean | undefined): number | undefined {
  const value = positive(name, text);
  if (value !== undefined && !Number.isInteger(value)) throw new Error(`--${name} is a whole number`);
  return value;
}

/** Whether a row is wanted by one of the names, which may end in a star. */
export function isNamed(row: string, names: readonly string[]): boolean {
  return names.some((name) => (name.endsWith('*') ? row.startsWith(name.slice(0, -1)) : row === name));
}
