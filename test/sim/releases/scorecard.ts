/** Measures how often and how soon the analysis is right, by kind of service and of change, with the default steps. */

import { seededRandom } from '../../../src/base/random.js';
import { median } from '../../support/median.js';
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
  readonly harm?: Pick<Harm, 'symptom' | 'share' | 'factor' | 'victims'>;
  readonly isGood?: true;
}

const rows: readonly Row[] = [
  { title: 'Harmless', minRate: 0.2, isGood: true },
  { title: '30% slower', minRate: 0.2, isGood: true, harm: { symptom: 'slows requests', factor: 1.3 } },
  { title: '5 times slower', minRate: 1, harm: { symptom: 'slows requests', factor: 5 } },
  { title: '40 times slower', minRate: 0.2, harm: { symptom: 'slows requests', factor: 40 } },
  { title: '3% fail', minRate: 6, harm: { symptom: 'fails requests', share: 0.03 } },
  { title: '10% fail', minRate: 6, harm: { symptom: 'fails requests', share: 0.1 } },
  { title: 'All fail', minRate: 0.2, harm: { symptom: 'fails requests' } },
  { title: '30% hang', minRate: 0.2, harm: { symptom: 'hangs requests', share: 0.3 } },
  { title: 'Half are refused', minRate: 0.2, harm: { symptom: 'refuses requests', share: 0.5 } },
  { title: 'All are refused', minRate: 0.2, harm: { symptom: 'refuses requests' } },
  { title: 'Peers fail', minRate: 0.2, harm: { symptom: 'fails requests', victims: 'others' } },
  { title: 'Crashes', minRate: 0.2, harm: { symptom: 'crashes' } },
];

const [maxRate, releaseAtMs, stepMs] = [100, 300_000, 300_000];

function drawScenario(seed: number, kind: string, { minRate, harm }: Row): Scenario {
  const dice = new Dice(seededRandom(seed));
  const medianMs = dice.between(20, 400);
  const steady = { routes: [{ medianMs, share: 1 }], sigma: dice.between(0.2, 0.7) };
  const { spread = 1.3, ...workload } = { ...steady, ...kinds[kind]?.(dice) };
  const service: Service = {
    name: 'web',
    size: dice.pick([2, 3, 3, 4, 6]),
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
    workload,
  };
  const change = {
    name: 'a',
    documents: ['a'],
    atMs: releaseAtMs,
    steps: [
      { count: 1, forMs: stepMs },
      { percent: 25, forMs: stepMs },
    ],
    policy: 'requireTraffic' as const,
    conditions: [],
    harm: harm && { ...harm, onset: 'at once' as const, delayMs: 0, services: ['web'] },
  };
  const versions = 1 + (seed % 7);
  return {
    services: [service],
    changes: [change],
    noise: [],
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
  print(['Change', 'Requests/s', ...names, 'Stopped after', 'Rolled back after']);
  console.log(`${'|---'.repeat(names.length + 4)}|`);
  const misses: string[] = [];
  for (const row of rows) {
    const [cells, stops, ends]: [string[], number[], number[]] = [[], [], []];
    for (const [at, kind] of names.entries()) {
      const title = `${row.title}, ${kind}`;
      const wrong: number[] = [];
      for (let seed = from; seed < from + seeds && only.test(title); seed++) {
        const scenario = drawScenario(seed * names.length + at, kind, row);
        const simulation = new FleetSimulation(scenario, isVerbose ? console.log : undefined);
        const { violation } = await simulation.run();
        if (violation) throw violation;
        for (const { release, stoppedAtMs } of simulation.trials) {
          if (release.state !== (row.isGood ? 'FOR_ALL' : 'TAKEN_BACK')) wrong.push(seed);
          if (row.isGood || release.state !== 'TAKEN_BACK') continue;
          stops.push((stoppedAtMs ?? simulation.cluster.nowMs) - releaseAtMs);
          ends.push(simulation.cluster.nowMs - releaseAtMs);
        }
      }
      cells.push(only.test(title) ? `${Number((100 - (100 * wrong.length) / seeds).toFixed(1))}%` : '');
      if (wrong.length > 0) misses.push(`${title}: seeds ${wrong.slice(0, 8).join(', ')}`);
    }
    if (cells.some(Boolean))
      print([row.title, `${row.minRate} to ${maxRate}`, ...cells, medianText(stops), medianText(ends)]);
  }
  console.log(misses.join('\n'));
}

function medianText(ms: readonly number[]): string {
  return ms.length > 0 ? `${median(ms) / 1_000} s` : '';
}
