import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { seededRandom } from '../../src/base/random.js';
import { applied, editsOf, merged } from '../../src/console/documents/edits.js';
import { chosenSeeds, noteSeed } from '../support/seeds.js';

const base = Array.from({ length: 10 }, (_, at) => `line ${at}\n`);

/** Changes a few lines. All lines stay unique, so that both merges see the same edits. */
function edited(random: () => number, user: string): string {
  const lines = base.map((line, at) => {
    // Sometimes both users write the same line.
    const written = `${random() < 0.2 ? 'both' : user} ${at}\n`;
    return ['', written, written, written + line, `${line}after ${written}`][Math.floor(random() * 30)] ?? line;
  });
  return lines.join('');
}

/** Returns undefined after a conflict. */
function gitMerge(directory: string, texts: { mine: string; before: string; theirs: string }): string | undefined {
  for (const [name, text] of Object.entries(texts)) writeFileSync(path.join(directory, name), text);
  const git = spawnSync('git', ['merge-file', '-p', 'mine', 'before', 'theirs'], { cwd: directory, encoding: 'utf8' });
  expect([git.error, git.stderr]).toEqual([undefined, '']);
  return git.status === 0 ? git.stdout : undefined;
}

it.each(chosenSeeds([1]))('merges like git merge-file, except for neighboring replacements (seed %i)', (seed) => {
  noteSeed(seed);
  const directory = mkdtempSync(path.join(tmpdir(), 'quorate-merge-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const random = seededRandom(seed);
  const before = base.join('');
  const outcomes = new Set<string>();
  for (let round = 0; round < 200; round++) {
    const texts = { before, mine: edited(random, 'mine'), theirs: edited(random, 'theirs') };
    const [mine, theirs] = [editsOf(before, texts.mine), editsOf(before, texts.theirs)];
    const { edits, overruled } = merged(mine, theirs);
    const ours = overruled.length > 0 ? undefined : applied(before, edits);
    const expected = gitMerge(directory, texts);
    if (expected !== undefined || ours === undefined) {
      expect(ours, JSON.stringify(texts)).toBe(expected);
      outcomes.add(ours === undefined ? 'conflict' : 'merged');
      continue;
    }
    const touching = mine.flatMap((one) =>
      theirs
        .filter((other) => one.from <= other.to && other.from <= one.to)
        .filter((other) => applied(before, [one]) !== applied(before, [other]))
        .flatMap((other) => [one, other]),
    );
    const resizing = touching.filter(({ from, to, lines }) => lines.length !== to - from);
    expect([touching.length > 0, resizing], JSON.stringify(texts)).toEqual([true, []]);
    outcomes.add('neighbors');
  }
  expect([...outcomes].sort()).toEqual(['conflict', 'merged', 'neighbors']);
});
