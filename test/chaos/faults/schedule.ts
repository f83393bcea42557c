/** The fault schedule. It depends only on the seed and on which member is leader. */
import { setTimeout as delay } from 'node:timers/promises';
import type { Random } from '../../../src/base/random.js';
import { seededRandom } from '../../../src/base/random.js';
import { until } from '../../support/until.js';
import type { Recorder } from '../history.js';
import type { World } from '../world.js';
import { between, type Fault, type Outcome } from './fault.js';
import { kill } from './processes.js';

/** Every fifth pause between faults is long enough for leases to expire on a healthy cluster. */
const longPauseEvery = 5;
const longPauseMs = 8_000;

export interface Planned {
  readonly fault: Fault;
  /** The leader, or an index into the followers. */
  readonly victim: 'leader' | number;
  readonly seed: number;
  readonly pauseMs: number;
}

/** Yields a seed's endless schedule: every fault once in random order, then random faults. */
export function* plan(chance: Random, faults: readonly Fault[]): Generator<Planned, never, undefined> {
  let first = [...faults];
  for (let n = 1; ; n++) {
    const fault = first.length > 0 ? draw(chance, first) : draw(chance, faults);
    first = first.filter((other) => other !== fault);
    yield {
      fault,
      victim: chance() < 0.5 ? 'leader' : Math.floor(chance() * 1_000),
      seed: Math.floor(chance() * 2 ** 32),
      pauseMs: n % longPauseEvery === 0 ? longPauseMs : between(chance, 300, 3_000),
    };
  }
}

function draw(chance: Random, faults: readonly Fault[]): Fault {
  let rest = chance() * faults.reduce((sum, { weight }) => sum + weight, 0);
  for (const fault of faults) {
    rest -= fault.weight;
    if (rest < 0) return fault;
  }
  throw new Error('no faults to draw from');
}

/**
 * Injects faults one at a time until the deadline, and then kills the leader unless one of them did. Each starts on a
 * recovered cluster, so at most one member is down, except with all-killed. Returns the faults that ran.
 */
export async function injectUntil(
  isOver: () => boolean,
  world: World,
  faults: Iterator<Planned, never>,
  recorder: Recorder,
  report: (message: string) => void,
): Promise<Outcome[]> {
  const outcomes: Outcome[] = [];
  let hasKilledLeader = false;
  while (world.problems.length === 0 && !(isOver() && hasKilledLeader)) {
    const drawn = faults.next().value;
    const planned: Planned = isOver() ? { ...drawn, fault: kill, victim: 'leader', pauseMs: 0 } : drawn;
    const { fault, victim: role, seed, pauseMs } = planned;
    // On a busy host, the leader may miss a status request, or lose its leadership between two faults.
    const leader = await until('the cluster has a leader', () => world.leader()).catch((error: Error) =>
      world.problem(error.message),
    );
    if (!leader) break;
    const followers = world.names.filter((name) => name !== leader);
    const victim = fault.only ?? (role === 'leader' ? leader : (followers[role % followers.length] ?? leader));
    const begin = performance.now();
    const outcome = (await fault.inject(world, victim, seededRandom(seed))) ?? { kind: fault.kind, victim };
    const healed = performance.now();
    if (world.problems.length === 0) await world.awaitRecovery();
    const end = performance.now();
    outcomes.push(outcome);
    hasKilledLeader ||= fault === kill && victim === leader;
    recorder.add('faults', { kind: outcome.kind, victim: outcome.victim, begin, healed, end });
    const lasted = `${Math.round(healed - begin)} ms, recovered ${Math.round(end - healed)} ms later`;
    report(`${outcomeText(outcome, leader)} for ${lasted}`);
    if (world.problems.length === 0) await delay(pauseMs, undefined, { signal: world.signal }).catch(() => undefined);
  }
  return outcomes;
}

function outcomeText({ kind, victim, companion }: Outcome, leader: string): string {
  const text = `${kind} of ${victim}${victim === leader ? ' (leader)' : ''}`;
  return companion ? `${text} with ${outcomeText(companion, leader)}` : text;
}
