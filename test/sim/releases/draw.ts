/** Draws the services, releases and noise of one run of the fleet simulator. */
import { sideEffects } from '../../../src/base/documents/side-effects.js';
import { seededRandom } from '../../../src/base/random.js';
import type { Step } from '../../../src/core/model/releases/release.js';
import {
  type Change,
  Dice,
  durationOf,
  type Harm,
  type Noise,
  type ProcessModel,
  type Scenario,
  type Service,
  type Symptom,
} from './scenario.js';

/** The first release starts after the programs have run for this long, so that they have a past. */
const warmupMs = 90_000;
const symptoms: readonly Symptom[] = ['crashes', 'fails checks', 'fails requests'];
const requestSymptoms: readonly Symptom[] = ['fails requests', 'hangs requests', 'refuses requests', 'slows requests'];

export function drawScenario(seed: number): Scenario {
  const dice = new Dice(seededRandom(seed));
  const services = Array.from({ length: dice.pick([1, 1, 2, 2, 3]) }, (_, at) => drawService(dice, `s${at}`));
  if (dice.chance(0.2)) services.push(drawJob(dice));
  const changes = ['a', 'b'].slice(0, dice.pick([1, 1, 2])).flatMap((name) => drawChange(dice, name, services) ?? []);
  const spanMs = Math.max(...changes.map((each) => each.atMs + durationOf(each))) - warmupMs;
  const noise = Array.from({ length: dice.pick([0, 1, 1, 2, 3]) }, () => drawNoise(dice, services, spanMs));
  // A release cannot start during a freeze.
  const freezeAtMs = Math.max(...changes.map(({ atMs }) => atMs)) + dice.time(5_000, 240_000);
  const freeze = { kind: 'freeze', atMs: freezeAtMs, forMs: dice.time(60_000, 1_200_000) } as const;
  if (dice.chance(0.1)) noise.push(freeze);
  return {
    services,
    changes,
    noise,
    scrapeMs: dice.pick([15_000, 60_000]),
    versions: 1 + (seed % 7),
    seed: Math.floor(dice.random() * 2 ** 32),
  };
}

function drawService(dice: Dice, name: string): Service {
  const model = dice.pick<ProcessModel>(['library', 'library', 'prefork', 'worker', 'sidecar', 'passive']);
  const traffic = dice.pick([0, 0.3, 10, 10, 100, 100]);
  const check = { intervalMs: dice.pick([5_000, 10_000]), timeoutMs: 2_000, fall: dice.pick([1, 2, 3]) };
  const errorRate = dice.pick([0, 0, 0.003, 0.03]);
  const outcomes = {
    medianMs: dice.between(3, 400),
    refusalRate: dice.pick([0, 0.02, 0.2]),
    coldMs: dice.pick([0, dice.time(5_000, 60_000)]),
  };
  const recycling = { everyMs: dice.pick([10_000, 20_000]), cause: dice.pick(['orderly', 'unknown'] as const) };
  const size = dice.chance(0.01) ? dice.pick([50, 100, 200]) : dice.pick([1, 2, 2, 3, 4, 4, 6, 10]);
  return {
    name,
    size,
    model,
    // `a` is shared, `a-{service}` depends on it as a layer, and `b` is shared by some.
    documents: [dice.chance(0.5) ? 'a' : `a-${name}`, ...(name === 's0' || dice.chance(0.5) ? ['b'] : [])],
    check: model !== 'worker' && dice.chance(0.75) ? check : undefined,
    reportsCounts: model !== 'sidecar' && model !== 'passive' && dice.chance(0.8),
    // A team would not put a threshold on the error ratio of a service that has few requests or many errors.
    isScraped: model !== 'worker' && traffic >= 10 && errorRate < 0.01 && dice.chance(0.8),
    traffic,
    errorRate,
    restartMs: dice.pick([5_000, 10_000, 30_000, 240_000]),
    keepsNames: dice.chance(0.6),
    ...(dice.chance(0.8) && { outcomes }),
    spread: dice.pick([1, 2, 4]),
    ...(model === 'prefork' && size < 6 && dice.chance(0.3) && { recycling }),
  };
}

function drawJob(dice: Dice): Service {
  const everyMs = dice.pick([20_000, 20_000, 40_000, 240_000]);
  return {
    name: 'cron',
    size: dice.pick([1, 1, 3]),
    model: 'job',
    documents: ['a'],
    check: undefined,
    reportsCounts: false,
    isScraped: false,
    traffic: 0,
    errorRate: 0,
    restartMs: everyMs,
    keepsNames: true,
    job: {
      everyMs,
      isNamed: dice.chance(0.8),
      isBrief: dice.chance(0.6),
      cause: dice.chance(0.7) ? 'orderly' : 'unknown',
    },
  };
}

function drawChange(dice: Dice, name: string, all: readonly Service[]): Change | undefined {
  const isOwn = (document: string) => document.startsWith(name);
  const readers = all.filter(({ documents }) => documents.some(isOwn));
  const forMs = dice.chance(0.08) ? 300_000 : dice.pick([60_000, 60_000, 120_000]);
  const sizes = dice.pick<Partial<Step>[]>([
    [{ count: 1 }],
    [{ count: 1 }, { percent: 25 }],
    [{ count: 1 }, { percent: 25 }],
    [{ count: 2 }, { percent: 50 }],
    [{ percent: 10 }, { count: 3 }],
  ]);
  const steps = [...sizes, ...(dice.chance(0.2) ? [{ bake: true as const }] : [])].map((each) => ({
    ...each,
    forMs,
    ...(dice.chance(0.05) && { approval: true as const }),
  }));
  const harm = dice.chance(0.5) ? drawHarm(dice, readers, durationOf({ steps })) : undefined;
  const isFix = !harm && name === 'a' && dice.chance(0.15);
  const restarts = dice.chance(harm?.onset === 'at the next start' ? 0.8 : 0.1);
  return {
    name,
    documents: [...new Set(readers.flatMap(({ documents }) => documents.filter(isOwn)))],
    atMs: warmupMs + (name === 'a' ? 0 : dice.pick([0, 0, dice.time(0, 120_000)])),
    steps,
    conditions: readers.some(({ isScraped }) => isScraped) && dice.chance(0.4) ? [drawCondition(dice, name)] : [],
    harm,
    ...(dice.chance(0.08) && { policy: dice.pick(['requireSignal', 'requireTraffic'] as const) }),
    ...(dice.chance(0.15) && { tolerate: [dice.pick(sideEffects)] }),
    heals: isFix ? { service: dice.pick(readers).name, symptom: dice.pick(symptoms.slice(1)) } : undefined,
    restart: restarts ? { afterMs: dice.time(5_000, forMs - 10_000), downMs: dice.time(5_000, 60_000) } : undefined,
  };
}

function drawHarm(dice: Dice, readers: readonly Service[], durationMs: number): Harm {
  const symptom = dice.chance(0.5)
    ? dice.pick(requestSymptoms)
    : dice.pick<Harm['symptom']>([...symptoms, ...symptoms, 'rejects', 'exits', 'breaks metrics', 'stops serving']);
  const maySpread = symptom === 'fails checks' || symptom.endsWith('requests');
  return {
    symptom,
    ...(symptom.endsWith('requests') && drawExtent(dice)),
    ...(maySpread && dice.chance(0.3) && { victims: dice.pick(['others', 'others', 'everyone'] as const) }),
    onset: symptom === 'rejects' ? 'at once' : dice.pick(['at once', 'at once', 'late', 'at the next start']),
    delayMs: dice.time(10_000, durationMs),
    services: (dice.chance(0.5) ? readers : [dice.pick(readers)]).map(({ name }) => name),
  };
}

function drawExtent(dice: Dice): Pick<Harm, 'share' | 'factor'> {
  return { share: Math.min(1, dice.between(0.08, 3)), factor: dice.between(3, 100) };
}

/** The label `of` tells the simulation which release has asked. */
function drawCondition(dice: Dice, name: string): string {
  const sum = dice.pick(['sum', 'sum by (id) ']);
  const range = dice.pick(['3m', '15m']);
  const rate = (metric: string) => `${sum}(rate(${metric}{id=~$canary_ids, of="${name}"}[${range}]))`;
  return `${rate('errors_total')} / ${rate('requests_total')} < 0.1`;
}

function drawNoise(dice: Dice, services: readonly Service[], spanMs: number): Noise {
  const time = { atMs: warmupMs + dice.time(-60_000, spanMs), forMs: dice.time(10_000, 240_000) };
  const service = dice.pick(services.filter(({ job }) => !job)).name;
  return dice.pick<Noise>([
    { ...time, kind: 'failure', service, symptom: dice.pick(symptoms) },
    { ...time, kind: 'outage', service, symptom: dice.pick(symptoms.slice(1)) },
    { ...time, kind: 'outage', service, symptom: dice.pick(requestSymptoms), ...drawExtent(dice) },
    // A scanner or a hot key, which may stay for good.
    {
      atMs: time.atMs,
      forMs: dice.pick([time.forMs, 3_600_000]),
      kind: 'canary trouble',
      service,
      symptom: dice.pick(['is scanned', 'slows requests']),
      share: dice.between(0.1, 0.6),
      factor: dice.between(1, 20),
    },
    { ...time, kind: 'deployment', service },
    { ...time, kind: dice.pick(['scale-out', 'scale-in']), service },
    { ...time, kind: dice.pick(['election', 'leader crash']), forMs: dice.time(5_000, 15_000) },
    { ...time, kind: 'metrics gap' },
  ]);
}
