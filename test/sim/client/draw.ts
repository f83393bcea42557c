/** Draws a scenario from ranges. They stay within the limits that the manual sets for links and leases. */
import { limits } from '../../../src/base/limits.js';
import { seededRandom } from '../../../src/base/random.js';
import { Dice } from '../users/dice.js';
import { type Fault, hasFront, type LinkShape, type Scenario, type Way, type Work } from './scenario.js';

const durationMs = 60_000;
/** Each piece of work may use this share of the link in the long run, and twice as much for a while. */
const linkShare = 0.08;

class Ranges extends Dice {
  integer(low: number, high: number): number {
    return Math.round(this.between(low, high));
  }

  some<T>(low: number, high: number, draw: () => T): T[] {
    return Array.from({ length: low + Math.floor(this.random() * (high - low + 1)) }, draw);
  }
}

export function scenarioOf(seed: number): Scenario {
  const dice = new Ranges(seededRandom(seed));
  const members = dice.pick([3, 3, 5]);
  const way = drawWay(dice);
  const link = drawLink(dice);
  return {
    seed,
    members,
    electionMs: dice.integer(300, 2_000),
    commitMs: dice.integer(2, 60),
    credentials: dice.pick(['none', 'token', 'password']),
    way,
    link,
    work: dice.some(1, 5, () => drawWork(dice, way, link)),
    faults: dice.chance(0.15) ? [] : dice.some(1, 4, () => drawFault(dice, members)),
    durationMs,
  };
}

function drawWay(dice: Ranges): Way {
  const kind = dice.pick(['addresses', 'addresses', 'oneAddress', 'name', 'balancer', 'proxy', 'tunnel'] as const);
  if (!hasFront({ kind })) return { kind, advertised: 'reachable' };
  const advertised = dice.pick(['reachable', 'dropped', 'refused', 'foreign'] as const);
  return kind === 'tunnel' ? { kind, advertised } : { kind, advertised, checkMs: dice.integer(500, 5_000) };
}

function drawLink(dice: Ranges): LinkShape {
  const isThin = dice.chance(0.35);
  return {
    rttMs: dice.chance(0.3) ? dice.integer(30, 400) : dice.integer(1, 30),
    bytesPerSecond: isThin ? dice.integer(limits.minLinkBytesPerSecond, 1e6) : dice.integer(1e6, 1e8),
    burstBytes: dice.chance(0.3) ? dice.integer(16_000, 256_000) : 0,
    queueMs: dice.integer(10, 200),
  };
}

function drawWork(dice: Ranges, way: Way, { bytesPerSecond }: LinkShape): Work {
  const at = dice.chance(0.6) ? 0 : dice.integer(100, durationMs / 2);
  const kind = dice.pick([
    'write',
    'write',
    'read',
    'serializableRead',
    'bulk',
    'documents',
    'instances',
    'registration',
  ] as const);
  // "Give gRPC clients leases of 30 s" behind a load balancer.
  if (kind === 'registration')
    return { kind, at, ttlMs: way.checkMs ? 30_000 : dice.integer(10_000, 30_000), retryInBackground: true };
  const maxBytes = Math.min(300_000, bytesPerSecond / 2);
  const bytes = dice.chance(0.3) ? dice.integer(maxBytes / 10, maxBytes) : dice.integer(10, 1_000);
  const paced = (total: number) =>
    Math.max(dice.integer(300, 12_000), Math.ceil((1_000 * total) / (linkShare * bytesPerSecond)));
  if (kind === 'documents' || kind === 'instances') {
    const itemBytes = kind === 'instances' ? Math.min(bytes, 4_000) : bytes;
    const total = dice.chance(0.4) ? Math.min(dice.integer(300_000, 3e6), 15 * bytesPerSecond) : 5 * itemBytes;
    return {
      kind,
      at,
      everyMs: paced(itemBytes),
      bytes: itemBytes,
      count: Math.min(300, Math.ceil(total / itemBytes)),
    };
  }
  if (kind !== 'bulk' && dice.chance(kind === 'serializableRead' ? 0.5 : 0.15)) {
    const everyMs = Math.max(dice.integer(20, 100), Math.ceil((1_000 * bytes) / (2 * linkShare * bytesPerSecond)));
    return { kind, at, everyMs, bytes, forMs: dice.integer(15_000, 40_000) };
  }
  if (kind !== 'bulk') return { kind, at, everyMs: paced(bytes), bytes };
  const count = Math.max(1, Math.min(dice.integer(1, 100), Math.floor(maxBytes / bytes)));
  return { kind, at, everyMs: paced(count * bytes), bytes, count };
}

function drawFault(dice: Ranges, members: number): Fault {
  const at = dice.chance(0.1) ? 0 : Math.round(dice.random() * 0.6 * durationMs);
  const forMs = dice.chance(0.5) ? durationMs : dice.integer(300, 30_000);
  if (dice.chance(0.1))
    return { kind: 'nat', at, idleMs: dice.pick([0, dice.integer(500, 10_000)]), how: dice.pick(['silent', 'reset']) };
  if (dice.chance(0.2))
    return { kind: dice.pick(['pause', 'linkDown', 'resolverDown']), at, forMs: dice.integer(300, 30_000) };
  const kind = dice.pick([
    'kill',
    'stop',
    'freeze',
    'cutOff',
    'cutOff',
    'trail',
    'unreachable',
    'vanish',
    'displace',
    'crowded',
  ] as const);
  const member = dice.pick([
    'current',
    'current',
    'writer',
    'leader',
    1 + Math.floor(dice.random() * members),
  ] as const);
  return { kind, at, forMs, member, ...(kind === 'trail' && { lagMs: dice.integer(500, 30_000) }) };
}
