/** The logs that record.ts has made with released versions, and the state that those computed from them. */
import { readFileSync } from 'node:fs';
import { gunzipSync } from 'node:zlib';
import { expect } from 'vitest';
import { index, term } from '../../../src/base/ids.js';
import type { Entry } from '../../../src/core/raft/types.js';
import { releases } from '../../compat/releases.js';
import { type Replayed, replay } from './replay.js';

const highestLevels = new Set(releases.map(({ level }) => level));
export const lastLevel = Math.max(...highestLevels);
/** Levels 2 to 8 have no recordings of their own. */
export const levels = [1, ...Array.from({ length: lastLevel - 8 }, (_, i) => 9 + i)];

/**
 * The random commands cover level 1, and the scenario covers later features. From level 21 on, a script covers the rules
 * that depend on time or on a race, and from level 23 on, another has every command.
 */
export function recordingsOf(level: number): string[] {
  return [
    `level-${level}`,
    ...(level > 1 && highestLevels.has(level) ? [`level-${level}-scenario`] : []),
    ...(level >= 21 ? [`level-${level}-script`] : []),
    ...(level >= 23 ? [`level-${level}-commands`] : []),
  ];
}

interface Recorded {
  readonly log: readonly (readonly [kind: Entry['kind'], data: string])[];
  readonly replayed: Replayed;
}

export function readRecording(recording: string): { entries: Entry[]; replayed: Replayed } {
  const file = new URL(`${recording}.json.gz`, import.meta.url);
  const { log, replayed }: Recorded = JSON.parse(gunzipSync(readFileSync(file)).toString());
  const entries = log.map(([kind, data], at) => {
    return { index: index(at + 1), term: term(1), kind, data: Buffer.from(data, 'base64') };
  });
  return { entries, replayed };
}

export async function expectRecordedState(recording: string): Promise<void> {
  const { entries, replayed } = readRecording(recording);
  const now = await replay(entries);
  const differs = replayed.hashes.find(([at, hash], i) => now.hashes[i]?.[0] !== at || now.hashes[i]?.[1] !== hash);
  expect(
    differs?.[0],
    `this version computes a different state from the log ${recording}: gate the change behind an unreleased feature level (src/base/levels.ts)`,
  ).toBeUndefined();
  expect(now).toEqual(replayed);
}
