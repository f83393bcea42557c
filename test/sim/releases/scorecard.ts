/** Measures how often and how soon the analysis is right, by kind of service and of change, with the default steps. */

import { seededRandom } from '../../../src/base/random.js';
import { Dice, type Harm, type Scenario, type Service, tickMs, type Workload } from './scenario.js';
import { FleetSimulation } from './simulation.js';

/** Each kind changes a steady service in one respect. */
const kinds: Readonly<Record<string, (dice: Dice) => Partial<Workload> & Pick<Partial<Service>, 'spread'>>> = {
  Steady: () => ({}),
  'Heavy tail': (dice) => ({ sigma: dice.between(1, 1.5) }),
  'Mixed routes': (dice) => {
    const [middle, slow] = [dice.between(0.15, 0.4), dice.between(0.03, 0.2)];
    const routes = [
      { medianMs: dice.between(4, 16), share: 1 - middle - slow },
      { medianMs: dice.between(75, 300), share: middle },
      { medianMs: dice.between(750, 3_000), share: slow },
    ];
    return { routes };
  },
  Bursts: (dice) => {
    const forMs = dice.between(1_000, 3_000);
    return { bursts: { forMs, everyMs: forMs * dice.between(70, 200) } };
  },
  'Cold cache': (dice) => ({
    routes: [{ medianMs: dice.between(8, 30), share: 1 }],
    cache: { missMs: dice.between(120, 500), halfLifeMs: dice.between(10_000, 45_000) },
  }),
  'Uneven instances': () => ({ spread: 4 }),
  'Moving callers': (dice) => ({
    callers: { count: Math.round(dice.between(4, 20)), moveEveryMs: dice.between(120_000, 600_000) },
  }),
};

interface Row {
  readonly title: string;
  /** The lowest traffic in requests/s for each instance. */
  readonly minRate: number;
  readonly maxRate?: number;
  readonly harm?: Pick<Harm, 'symptom' | 'share' | 'factor' | 'victims' | 'bursts'>;
  readonly isGood?: true;
  /** Adds a bake time, during which all instances fail their requests for this long, for an unrelated reason. */
  readonly bakeOutageMs?: number;
  /** Set if the row applies to only one kind of service. */
  readonly kind?: string;
  /** For moving callers: fixes their number, their pace and the service's size. */
  readonly callers?: Partial<Workload['callers'] & { readonly size: number }>;
}

const rows: readonly Row[] = [
  { title: 'Harmless', minRate: 0.2, isGood: true },
  {
    title: 'Harmless, with four callers for three instances',
    minRate: 6,
    maxRate: 6,
    isGood: true,
    kind: 'Moving callers',
    callers: { count: 4, moveEveryMs: 180_000, size: 3 },
  },
  {
    title: 'Harmless, with a 20 s outage during `--bake`',
    minRate: 0.2,
    isGood: true,
    kind: 'Steady',
    bakeOutageMs: 20_000,
  },
  { title: '30% slower', minRate: 0.2, isGood: true, harm: { symptom: 'slows requests', factor: 1.3 } },
  { title: '5 times slower', minRate: 1, harm: { symptom: 'slows requests', factor: 5 } },
  { title: '40 times slower', minRate: 0.2, harm: { symptom: 'slows requests', factor: 40 } },
  { title: '3% fail', minRate: 6, harm: { symptom: 'fails requests', share: 0.03 } },
  { title: '10% fail', minRate: 6, harm: { symptom: 'fails requests', share: 0.1 } },
  {
    title: 'All fail for 5 s every 2 minutes',
    minRate: 6,
    harm: { symptom: 'fails requests', bursts: { forMs: 5_000, everyMs: 120_000 } },
  },
  { title: 'All fail', minRate: 0.2, harm: { symptom: 'fails requests' } },
  { title: '30% hang', minRate: 0.2, harm: { symptom: 'hangs requests', share: 0.3 } },
  { title: 'Half are refused', minRate: 0.2, harm: { symptom: 'refuses requests', share: 0.5 } },
  { title: 'All are refused', minRate: 0.2, harm: { symptom: 'refuses requests' } },
  { title: 'Peers fail', minRate: 0.2, harm: { symptom: 'fails requests', victims: 'others' } },
  { title: 'Callers are driven away', minRate: 2, kind: 'Moving callers', harm: { symptom: 'drives callers away' } },
  { title: 'Crashes', minRate: 0.2, harm: { symptom: 'crashes' } },
];

const [topRate, releaseAtMs, stepMs] = [100, 300_000, 300_000];

function drawScenario(seed: number, kind: string, row: Row): Scenario {
  const { minRate, maxRate = topRate, harm, callers, bakeOutageMs } = row;
  const dice = new Dice(seededRandom(seed));
  const medianMs = dice.between(20, 400);
  const steady = { routes: [{ medianMs, share: 1 }], sigma: dice.between(0.2, 0.7) };
  const { spread = 1.3, ...workload } = { ...steady, ...kinds[kind]?.(dice) };
  const service: Service = {
    name: 'web',
    size: callers?.size ?? dice.pick([2, 3, 3, 4, 6]),
    model: 'library',
    documents: ['a'],
    check: { intervalMs: 5_000, timeoutMs: 2_000, fall: 2 },
    reportsCounts: true,
    isScraped: false,
    traffic: (dice.between(minRate, maxRate) * tickMs) / 1_000,
    errorRate: dice.pick([0, 0.001, 0.01, 0.01]),
    restartMs: 5_000,
    keepsNames: true,
    outcomes: { medianMs, refusalRate: 0.03, coldMs: 0 },
    spread,
    workload: workload.callers ? { ...workload, callers: { ...workload.callers, ...callers } } : workload,
  };
  const change = {
    name: 'a',
    documents: ['a'],
    atMs: releaseAtMs,
    steps: [
      { count: 1, forMs: stepMs },
      { percent: 25, forMs: stepMs },
      ...(bakeOutageMs ? [{ bake: true as const, forMs: 2 * stepMs }] : []),
    ],
    policy: 'requireTraffic' as const,
    conditions: [],
    harm: harm && { ...harm, onset: 'at once' as const, delayMs: 0, services: ['web'] },
  };
  // The middle of the bake time, which is still within it if the steps before it were slow.
  const atMs = releaseAtMs + 3 * stepMs;
  const outage = { kind: 'outage', service: 'web', symptom: 'fails requests', atMs } as const;
  const versions = 1 + (seed % 7);
  return {
    services: [service],
    changes: [change],
    noise: bakeOutageMs ? [{ ...outage, forMs: bakeOutageMs }] : [],
    scrapeMs: 15_000,
    versions,
    seed: Math.floor(dice.random() * 2 ** 32),
    isUnchecked: true,
  };
}

export interface ScorecardOptions {
  readonly from: number;
  readonly seeds: number;
  /** Selects cells by "change, kind". */
  readonly only: RegExp;
  readonly isVerbose: boolean;
}

/** Prints a Markdown table, and then the seeds of wrong verdicts. */
export async function scorecard({ from, seeds, only, isVerbose }: ScorecardOptions): Promise<void> {
  const names = Object.keys(kinds);
  const print = (cells: readonly string[]) => console.log(`| ${cells.join(' | ')} |`);
  const times = ['Stopped after', '90th percentile', 'Rolled back after'];
  print(['Change', 'Requests/s', ...names, ...times]);
  console.log(`${'|---'.repeat(2 + names.length + times.length)}|`);
  const misses: string[] = [];
  for (const row of rows) {
    const [cells, stops, ends]: [string[], number[], number[]] = [[], [], []];
    for (const [at, kind] of names.entries()) {
      const title = `${row.title}, ${kind}`;
      const isSelected = only.test(title) && (row.kind ?? kind) === kind;
      const wrong = new Map<string, number[]>();
      for (let seed = from; seed < from + seeds && isSelected; seed++) {
        const scenario = drawScenario(seed * names.length + at, kind, row);
        const simulation = new FleetSimulation(scenario, isVerbose ? console.log : undefined);
        const { violation } = await simulation.run();
        if (violation) throw violation;
        for (const { release, stoppedAtMs } of simulation.trials) {
          if (release.state !== (row.isGood ? 'FOR_ALL' : 'TAKEN_BACK'))
            wrong.set(release.state, [...(wrong.get(release.state) ?? []), seed]);
          if (row.isGood || release.state !== 'TAKEN_BACK') continue;
          stops.push((stoppedAtMs ?? simulation.cluster.nowMs) - releaseAtMs);
          ends.push(simulation.cluster.nowMs - releaseAtMs);
        }
      }
      const right = seeds - [...wrong.values()].flat().length;
      cells.push(isSelected ? `${Number(((100 * right) / seeds).toFixed(1))}%` : '');
      for (const [state, own] of wrong)
        misses.push(`${title}: ${own.length} ${state}, as in seeds ${own.slice(0, 8).join(', ')}`);
    }
    const rates = [...new Set([row.minRate, row.maxRate ?? topRate])].join(' to ');
    if (cells.some(Boolean))
      print([row.title, rates, ...cells, quantileText(stops, 0.5), quantileText(stops, 0.9), quantileText(ends, 0.5)]);
  }
  console.log(misses.join('\n'));
}

function quantileText(times: readonly number[], quantile: number): string {
  const ms = times.toSorted((a, b) => a - b)[Math.floor(quantile * times.length)];
  return ms === undefined ? '' : `${ms / 1_000} s`;
}
