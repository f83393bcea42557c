/** A lock's holders never overlap while neither signal is aborted, and their tokens rise. */
import type { FencedHold, History } from '../history.js';
import type { Finding } from './finding.js';

type Hold = Pick<FencedHold, 'holder' | 'begin' | 'end'>;

export function validateLocks({ fencedHolds }: History): Finding {
  const violations = [...new Set(fencedHolds.map(({ lock }) => lock))].flatMap((name) => {
    const holds = fencedHolds.filter(({ lock }) => lock === name);
    return [...checkExclusion(holds), ...checkTokens(holds)].map((violation) => `${name}: ${violation}`);
  });
  if (fencedHolds.length === 0) violations.push('no lock was acquired');
  return {
    violations,
    checked: { holds: fencedHolds.length, lost: fencedHolds.filter(({ isLost }) => isLost).length },
  };
}

export function checkExclusion(holds: readonly Hold[]): string[] {
  const violations: string[] = [];
  let longest: Hold | undefined;
  for (const hold of holds.toSorted(byBegin)) {
    if (longest && hold.begin < longest.end)
      violations.push(`${hold.holder} got the lock at ${Math.round(hold.begin)} ms while ${longest.holder} held it`);
    if (!longest || hold.end > longest.end) longest = hold;
  }
  return violations;
}

function checkTokens(holds: readonly FencedHold[]): string[] {
  return holds.toSorted(byBegin).flatMap(({ holder, token }, at, sorted) => {
    const before = sorted[at - 1];
    return before && token <= before.token
      ? `${holder} got token ${token} after ${before.holder} had ${before.token}`
      : [];
  });
}

function byBegin(a: Hold, b: Hold): number {
  return a.begin - b.begin;
}
