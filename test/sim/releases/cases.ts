/** Scenarios with a known end. They pin down the rules and margins that random scenarios leave room for. */
import { readFileSync } from 'node:fs';
import type { ReleaseState } from '../../../src/core/model/releases/release.js';
import type { Change, Effect, Harm, Noise, Scenario, Service, Workload } from './scenario.js';

export interface Stored extends Scenario {
  readonly title: string;
  /** Set if chance can change the end: the share of seeds on which it must be the expected one. */
  readonly rate?: number;
}

type Expected = NonNullable<Change['expected']>;
type Case = readonly [string, Expected | undefined, Partial<Change & Omit<Stored, 'seed'>>];

const outcomes = { medianMs: 50, refusalRate: 0.02, coldMs: 0 };
const web: Service = {
  name: 'web',
  size: 4,
  model: 'library',
  documents: ['a'],
  check: { intervalMs: 5_000, timeoutMs: 2_000, fall: 2 },
  reportsCounts: true,
  isScraped: false,
  traffic: 100,
  errorRate: 0.003,
  restartMs: 5_000,
  keepsNames: true,
  outcomes,
  spread: 2,
};
const older: Service = { ...web, outcomes: undefined };
const worker: Service = { ...web, model: 'worker', check: undefined };
const spring: Service = {
  ...web,
  model: 'passive',
  reportsCounts: false,
  check: undefined,
  eureka: { stopMs: 30_000 },
};
const plain: Change = {
  name: 'a',
  documents: ['a'],
  atMs: 90_000,
  steps: [{ count: 1, forMs: 60_000 }],
  conditions: [],
};
const restart = { afterMs: 10_000, downMs: 5_000 };

function cron(job: Partial<Service['job']> = {}): Service {
  return {
    ...worker,
    name: 'cron',
    size: 1,
    model: 'job',
    traffic: 0,
    job: { everyMs: 20_000, isNamed: true, cause: 'orderly', ...job },
  };
}

function harm(symptom: Harm['symptom'], rest: Partial<Harm> = {}): Pick<Change, 'harm'> {
  return { harm: { symptom, factor: 40, onset: 'at once', delayMs: 0, services: ['web'], ...rest } };
}

/** Starts 10 s after the release. */
function trouble(kind: 'canary trouble' | 'outage', effect: Effect, forMs = 3_600_000): { noise: Noise[] } {
  return { noise: [{ kind, service: 'web', atMs: 100_000, forMs, ...effect }] };
}

const ending =
  (state: ReleaseState) =>
  (suspensions?: Expected['suspensions'], why = '') => ({ state, suspensions, why });
const [rolledBack, promoted, paused] = [ending('TAKEN_BACK'), ending('FOR_ALL'), ending('WAITING')];
const late = { onset: 'late', delayMs: 35_000 } as const;
const slow = { symptom: 'slows requests', share: 0.5, factor: 20 } as const;
const onlyMetrics = {
  services: [{ ...web, reportsCounts: false, isScraped: true }],
  conditions: ['sum(rate(errors_total{id=~$canary_ids}[1m])) / sum(rate(requests_total{id=~$canary_ids}[1m])) < 0.1'],
};

/** Instances with 3% refusals and 1% failures, and a release with the default steps. */
function ordinary(
  perSecond: number,
  workload: Partial<Workload>,
  size = 3,
): Pick<Scenario, 'services'> & Partial<Change> {
  const own = { routes: [{ medianMs: 40, share: 1 }], sigma: 0.4, ...workload };
  const requests = { traffic: 5 * perSecond, errorRate: 0.01, outcomes: { ...outcomes, refusalRate: 0.03 } };
  const steps = [{ count: 1 }, { percent: 25 }].map((each) => ({ ...each, forMs: 300_000 }));
  return { services: [{ ...web, size, spread: 1, ...requests, workload: own }], steps, policy: 'requireTraffic' };
}

const fiveTimes = harm('slows requests', { factor: 5 });
const routes = [
  { medianMs: 8, share: 0.75 },
  { medianMs: 150, share: 0.15 },
  { medianMs: 1_500, share: 0.1 },
];
const cache = (halfLifeMs: number) => ({ routes: [{ medianMs: 8, share: 1 }], cache: { missMs: 120, halfLifeMs } });
const freeze = (atMs: number): Noise => ({ kind: 'freeze', atMs, forMs: 1_800_000 });

const fourCallers = { count: 4, moveEveryMs: 180_000 };
const flight = 'drives callers away';
const longBursts = ordinary(10, { bursts: { forMs: 3_000, everyMs: 300_000 } });
const shortBursts = ordinary(30, { bursts: { forMs: 1_000, everyMs: 100_000 } });
const inBursts = harm('fails requests', { bursts: { forMs: 5_000, everyMs: 120_000 } });
const bakeOutage: Case[2] = {
  steps: [...plain.steps, { bake: true, forMs: 120_000 }],
  noise: [{ kind: 'outage', service: 'web', symptom: 'fails requests', atMs: 160_000, forMs: 20_000 }],
};

/** Good releases, during which a deployment stops Eureka clients that take a while to shut down. */
const slowShutdowns = [1, 2, 4, 10].flatMap((size) =>
  [10_000, 35_000].flatMap((stopMs) =>
    [true, false].map(
      (keepsNames): Case => [
        `a deployment ${keepsNames ? 'restarts' : 'replaces'} Eureka clients that stop in ${stopMs / 1_000} s, in a service of ${size}`,
        promoted(),
        {
          services: [{ ...spring, size, keepsNames, eureka: { stopMs } }],
          steps: [{ count: 1 }, { percent: 50 }].map((each) => ({ ...each, forMs: 120_000 })),
          noise: [{ kind: 'deployment', service: 'web', atMs: 50_000, forMs: size * 60_000 }],
        },
      ],
    ),
  ),
);

/** The requests that chance draws decide these. Each must end as expected on 97% of the seeds, unless it has its own rate. */
const likelyCases: readonly Case[] = [
  ['30% of the requests hang', rolledBack(1, 'hung'), harm('hangs requests', { share: 0.3 })],
  [
    "the canary fails a tenth of its peers' requests",
    rolledBack(2),
    harm('fails requests', { victims: 'others', share: 0.12 }),
  ],
  ['a third of the requests are refused', rolledBack(2), harm('refuses requests', { share: 0.33 })],
  ['a tenth of the requests are refused', promoted(0), harm('refuses requests', { share: 0.1 })],
  ['requests take five times as long', rolledBack({ max: 2 }), harm('slows requests', { factor: 5 })],
  ['requests take half as long again', promoted(0), harm('slows requests', { factor: 1.5 })],
  // Noisy durations can hide a canary's recovery. The retry then uses a substitute, which takes a third suspension.
  ['a heavy tail gets slower', rolledBack({ max: 3 }, 'slower'), { ...ordinary(3, { sigma: 1.5 }), ...fiveTimes }],
  ['mixed routes get slower', rolledBack({ max: 3 }, 'slower'), { ...ordinary(6, { routes }), ...fiveTimes }],
  ['a quiet service gets slower', rolledBack({ max: 3 }, 'slower'), { ...ordinary(1, { sigma: 1.4 }), ...fiveTimes }],
  ['instances fail for 3 s now and then', promoted({ max: 1 }), longBursts],
  ['instances often fail for 1 s', promoted({ max: 1 }), shortBursts],
  ['long bursts on both versions cause no suspension', promoted(0), { ...longBursts, rate: 0.9 }],
  ['short bursts on both versions cause no suspension', promoted(0), { ...shortBursts, rate: 0.9 }],
  ['a change empties a cache', promoted(0), ordinary(9, cache(21_000))],
  ['a change empties a cache that fills slowly', promoted(0), ordinary(9, cache(42_000))],
  ['traffic ends during the first step', promoted(0, 'requests served'), ordinary(6, { endsAtMs: 140_000 })],
  ['traffic ends too early', paused(1, ' of 20 requests'), ordinary(0.3, { endsAtMs: 120_000 })],
  [
    'a scanner visits the canary',
    promoted({ max: 1 }),
    trouble('canary trouble', { symptom: 'is scanned', factor: 5 }, 10_000),
  ],
  [
    'a scanner stays on the canary',
    promoted(1, 'requests served'),
    trouble('canary trouble', { symptom: 'is scanned', factor: 5 }),
  ],
  ['a hot key stays on the canary', promoted(1, 'requests served'), trouble('canary trouble', slow)],
  ['an outage hits the bake time', { suspensions: 1, why: 'there was no control group to compare with' }, bakeOutage],
  // The release is good, but is rolled back if most canaries happen to report in the same round. These two rates bracket
  // the 65% that docs/reference/canary-analysis.md publishes, by at least three standard errors of the full sample.
  ['an outage in the bake time usually rolls a good release back', rolledBack(1), { ...bakeOutage, rate: 0.5 }],
  ['a good release sometimes survives an outage in the bake time', promoted(1), { ...bakeOutage, rate: 0.23 }],
  ['four callers move', promoted({ max: 2 }), ordinary(6, { callers: fourCallers })],
  [
    'only the canary fails for 5 s every 2 minutes',
    rolledBack(undefined, 'failed'),
    { ...ordinary(20, {}, 4), ...inBursts },
  ],
  [
    'only the canary of a quiet service has such bursts',
    rolledBack(undefined, 'failed'),
    { ...ordinary(5, {}, 4), ...inBursts },
  ],
  // Callers that were elsewhere from the start prove nothing, so it may be paused instead of rolled back.
  ['the version drives four callers away', undefined, { ...ordinary(6, { callers: fourCallers }), ...harm(flight) }],
  [
    'the version drives many callers away, and they return without it',
    rolledBack(undefined, 'stopped completing'),
    { ...ordinary(6, { callers: { ...fourCallers, count: 30, doReturn: true } }), ...harm(flight, late) },
  ],
  // It is rolled back instead if no instance happens to be idle on the stable version.
  [
    'the version drives four callers away later, as chance might',
    paused(undefined, 'may drive them away'),
    { ...ordinary(6, { callers: fourCallers }), ...harm(flight, { onset: 'late', delayMs: 120_000 }), rate: 0.9 },
  ],
];

/** Chance only shifts the times in these. */
const certainCases: readonly Case[] = [
  ['the canary rejects the value', rolledBack(0, 'rejected'), harm('rejects')],
  ['all requests hang', rolledBack(1, 'requests hung'), harm('hangs requests')],
  [
    'requests hang in an older library',
    rolledBack(2, 'stopped completing'),
    { ...harm('hangs requests'), services: [older] },
  ],
  [
    'requests hang late in an older library, in a service of two',
    rolledBack(2, 'stopped completing'),
    { ...harm('hangs requests', late), services: [{ ...older, size: 2, spread: 1 }] },
  ],
  ['requests fail in an older library', rolledBack(1), { ...harm('fails requests'), services: [older] }],
  ['a slowdown is invisible to an older library', promoted(0), { ...harm('slows requests'), services: [older] }],
  [
    "the canary fails its peers' requests",
    rolledBack(2, 'on the stable version failed'),
    harm('fails requests', { victims: 'others' }),
  ],
  ["the canary fails its peers' checks", rolledBack(2), harm('fails checks', { victims: 'others' })],
  ['the canary slows its peers', rolledBack(2, 'got slower'), harm('slows requests', { victims: 'others' })],
  ['the canary harms its peers late', rolledBack(3), harm('fails checks', { victims: 'others', ...late })],
  ['every request is refused', rolledBack(1, '--tolerate refusals'), harm('refuses requests')],
  ['refusals are intended', promoted(0, 'requests served'), { ...harm('refuses requests'), tolerate: ['refusals'] }],
  ['requests take 2 s instead of 50 ms', rolledBack(1, '--tolerate slowdown'), harm('slows requests')],
  ['a sole instance gets slow', rolledBack(1), { ...harm('slows requests'), services: [{ ...web, size: 1 }] }],
  [
    'a freeze delays the retry of a bad release',
    rolledBack(2),
    { ...harm('fails checks', late), noise: [freeze(150_000)] },
  ],
  [
    'a freeze delays the retry of a withdrawn canary',
    promoted(0),
    {
      services: [{ ...web, size: 10 }],
      steps: [{ count: 6, forMs: 60_000 }],
      noise: [...trouble('canary trouble', { symptom: 'fails checks' }, 30_000).noise, freeze(120_000)],
    },
  ],
  ['a slowdown is intended', promoted(0), { ...harm('slows requests'), tolerate: ['slowdown'] }],
  ['another degradation is intended', rolledBack(1), { ...harm('slows requests'), tolerate: ['refusals'] }],
  ['a failure comes late', rolledBack(2, 'the retry failed too'), harm('fails checks', late)],
  ['a job crashes', rolledBack(1, 'a run '), { ...harm('crashes', { services: ['cron'] }), services: [web, cron()] }],
  [
    'a job hangs',
    rolledBack(1, 'has not ended'),
    { ...harm('stops serving', { services: ['cron'] }), services: [cron({ isBrief: true })] },
  ],
  [
    'a job is selected in its first run',
    promoted(0, 'job runs succeeded'),
    { services: [cron({ everyMs: 40_000 })], atMs: 5_000 },
  ],
  [
    'a worker that exits every 30 s is not a job',
    rolledBack(1, 'keeps restarting'),
    { ...harm('exits'), services: [{ ...worker, restartMs: 30_000 }] },
  ],
  ...[1, 3, 8].map(
    (size) =>
      [
        `workers exit for good, in a service of ${size}`,
        paused(1),
        {
          ...harm('exits', { services: ['mail'] }),
          services: [web, { ...worker, name: 'mail', size, restartMs: 86_400_000 }],
        },
      ] as const,
  ),
  [
    'the operator advances past a service whose only worker has exited',
    promoted(0),
    {
      services: [web, { ...worker, name: 'mail', size: 1, restartMs: 86_400_000 }],
      ...harm('exits', { services: ['mail'], ...late }),
      steps: [
        { count: 2, forMs: 60_000 },
        { count: 3, forMs: 60_000 },
      ],
      advanceAtMs: 300_000,
    },
  ],
  [
    'a sole instance fails',
    rolledBack(1, 'prod/web failed, and there was no control group'),
    { ...harm('fails checks'), services: [{ ...web, size: 1 }] },
  ],
  [
    'one of two canaries fails for another reason',
    promoted(1),
    { ...trouble('canary trouble', { symptom: 'fails checks' }, 30_000), steps: [{ count: 2, forMs: 60_000 }] },
  ],
  [
    'an outage suspends a fix',
    promoted(1, 'canaries recovered'),
    { ...trouble('outage', { symptom: 'fails checks' }, 30_000), heals: { service: 'web', symptom: 'fails requests' } },
  ],
  [
    'another release fails the same canary',
    promoted(1),
    {
      services: [{ ...web, size: 1, documents: ['a', 'b'] }],
      changes: [{ ...plain, name: 'b', documents: ['b'], ...harm('fails checks') }],
    },
  ],
  ...slowShutdowns,
  [
    'a Eureka client on the stable version shuts down slowly',
    promoted(0),
    { services: [spring], noise: [{ kind: 'deployment', service: 'web', atMs: 0, forMs: 480_000 }] },
  ],
  [
    'a Eureka client is restarted slowly, as the release asks',
    promoted(2),
    {
      services: [{ ...spring, size: 2 }],
      // This selects the first instance. The other one then stops just after the canary's start, which makes that suspect.
      versions: 3,
      steps: [{ count: 1, forMs: 180_000 }],
      noise: [{ kind: 'deployment', service: 'web', atMs: 50_000, forMs: 180_000 }],
    },
  ],
  ...[2, 4].map(
    (size): Case => [
      `the canary makes its Eureka peers report DOWN, in a service of ${size}`,
      rolledBack(undefined, 'reports DOWN'),
      { ...harm('fails checks', { victims: 'others' }), services: [{ ...spring, size }] },
    ],
  ),
  ['a Eureka client reports DOWN', rolledBack(1, 'reports DOWN'), { ...harm('fails checks'), services: [spring] }],
  [
    'a Eureka client is restarted whenever it reports DOWN',
    rolledBack(undefined, 'reports DOWN'),
    { ...harm('fails checks'), services: [{ ...spring, eureka: { stopMs: 20_000, restartsWhenDown: true } }] },
  ],
  ['a job works', promoted(0, 'job runs succeeded'), { services: [web, cron()] }],
  ['a job never says why it ends', promoted(0, 'without a known cause'), { services: [cron({ cause: 'unknown' })] }],
  ['a job has no stable name', promoted(0, 'set QUORATE_CONSUMER'), { services: [web, cron({ isNamed: false })] }],
  [
    'a job does not run in time',
    promoted(0, 'no run happened'),
    { services: [cron({ everyMs: 900_000 })], atMs: 1_900_000 },
  ],
  ['a worker exits at every start', rolledBack(1, 'keeps restarting'), { ...harm('exits'), services: [worker] }],
  [
    'workers are replaced every 10 s, without a cause',
    promoted(0, 'requests served'),
    { services: [{ ...web, model: 'prefork', recycling: { everyMs: 10_000, cause: 'unknown' } }] },
  ],
  [
    'caches are cold after a restart',
    promoted(0),
    { restart, services: [{ ...web, outcomes: { ...outcomes, coldMs: 60_000 } }] },
  ],
  [
    'members answer late at first, so that running programs seem to have just started',
    { ...promoted(1), needsNoRestart: true },
    {
      noise: [
        { kind: 'slow members', atMs: 90_000, forMs: 10_000 },
        { kind: 'outage', service: 'web', symptom: 'fails checks', atMs: 105_000, forMs: 30_000 },
      ],
    },
  ],
  [
    'a canary that a new leader hears of late is no proof that the release can start',
    rolledBack(),
    {
      ...harm('fails requests', { onset: 'at the next start' }),
      restart,
      noise: [
        { kind: 'outage', service: 'web', symptom: 'fails checks', atMs: 105_000, forMs: 30_000 },
        { kind: 'election', atMs: 220_000, forMs: 5_000 },
        { kind: 'slow members', atMs: 220_000, forMs: 10_000 },
      ],
    },
  ],
  ['a shared outage passes', promoted(1), trouble('outage', { symptom: 'fails requests' }, 30_000)],
  [
    'a shared outage shows only in metrics',
    promoted(1),
    { ...onlyMetrics, ...trouble('outage', { symptom: 'fails requests' }, 180_000) },
  ],
  ['a shared slowdown stays', promoted(1), trouble('outage', slow)],
  [
    'a policy demands traffic in vain',
    paused(1, 'quorate config resume'),
    { policy: 'requireTraffic', services: [{ ...web, size: 2, traffic: 0 }] },
  ],
];

function scenarioOf([
  title,
  expected,
  { services = [web], noise = [], changes = [], versions = 1, ...given },
]: Case): Stored {
  const first = { ...plain, expected, ...given };
  return { title, services, changes: [first, ...changes], noise, scrapeMs: 15_000, versions, seed: 1 };
}

/** Includes the rare scenarios that long runs have found. To add one, give a title to the line that `--seed` prints. */
export function storedScenarios(): Stored[] {
  const found = readFileSync('test/sim/releases/regressions.jsonl', 'utf8').trim().split('\n');
  return [
    ...certainCases.map(scenarioOf),
    ...found.map((line): Stored => JSON.parse(line)),
    ...likelyCases.map((each) => ({ ...scenarioOf(each), rate: each[2].rate ?? 0.97 })),
  ];
}
