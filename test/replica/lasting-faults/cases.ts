/** The cases of the sweep. Members are numbered by their role at the start: 0 leads, and the learners come last. */
import { seededRandom } from '../../../src/base/random.js';

export const faults = [
  'hung disk',
  'wrong clock',
  'full disk',
  'crash',
  'lost directory',
  'far behind',
  'membership change',
] as const;
export type Fault = (typeof faults)[number];

/** Faults that lose no message. The links are those from the first leader to the victim, or to everyone if that is the victim. */
export const delays = ['thin link', 'long link', 'late timers', 'late timers and a thin link', 'pauses'] as const;
export type Delay = (typeof delays)[number];

export interface Case {
  readonly voters: number;
  readonly readReplicas: number;
  readonly electionMs: number;
  readonly ttlMs: number;
  /** Pairs whose first member cannot send to the second. */
  readonly cuts: readonly (readonly [number, number])[];
  /** For a membership change, the victim is the member that is asked to promote a learner. */
  readonly fault?: { readonly kind: Fault; readonly victim: number } | undefined;
  readonly delay?: { readonly kind: Delay; readonly victim: number };
  /** The time that a cut connection takes to end. */
  readonly keepaliveMs: number;
}

function directions(members: number): [number, number][] {
  const all = Array.from({ length: members }, (_, at) => at);
  return all.flatMap((from) => all.flatMap((to): [number, number][] => (from === to ? [] : [[from, to]])));
}

export const healthy: Case = {
  voters: 3,
  readReplicas: 0,
  electionMs: 1_000,
  ttlMs: 3_000,
  cuts: [],
  keepaliveMs: 10_000,
};

/** Every set of cut directions among three members, alone and with each fault or delay on the leader and on a follower. */
export function threeMemberCases(): Case[] {
  const all = directions(3);
  const others = [
    {},
    ...faults.flatMap((kind) => [0, 1].map((victim) => ({ fault: { kind, victim } }))),
    ...delays.flatMap((kind) => [0, 1].map((victim) => ({ delay: { kind, victim } }))),
  ];
  return others.flatMap((other) =>
    Array.from({ length: 2 ** all.length }, (_, mask) => ({
      ...healthy,
      ...other,
      cuts: all.filter((_, at) => (mask >> at) & 1),
    })),
  );
}

export function drawCase(seed: number): Case {
  const random = seededRandom(seed);
  const pick = <T>(values: readonly T[]) => values[Math.floor(random() * values.length)] as T;
  const [voters, readReplicas] = [pick([3, 5, 5]), pick([0, 0, 1, 2])];
  const share = pick([0.05, 0.15, 0.3]);
  const isSymmetric = random() < 0.5;
  const drawn = directions(voters + readReplicas).filter(
    ([from, to]) => (!isSymmetric || from < to) && random() < share,
  );
  const kind = pick([...faults, 'hung disk', undefined] as const);
  return {
    voters,
    readReplicas,
    electionMs: pick([500, 1_000, 1_000, 2_000, 5_000]),
    ttlMs: pick([1_000, 3_000, 10_000]),
    cuts: isSymmetric ? drawn.flatMap(([a, b]) => [[a, b] as const, [b, a] as const]) : drawn,
    fault: kind && { kind, victim: random() < 0.4 ? 0 : Math.floor(random() * (voters + readReplicas)) },
    keepaliveMs: pick([50, 10_000]),
  };
}

export function titleOf({ voters, readReplicas, electionMs, cuts, delay, fault: other }: Case): string {
  const fault = other ?? delay;
  const members = `${voters} voters${readReplicas > 0 ? ` and ${readReplicas} replicas` : ''}`;
  const cut = cuts.map(([from, to]) => `${from}>${to}`).join(' ') || 'nothing';
  return `${members}, election ${electionMs} ms, ${fault ? `${fault.kind} on ${fault.victim}` : 'no other fault'}, cut ${cut}`;
}
