/**
 * Deletes, truncates, flips and swaps members' files under load. Each round must end with every acknowledged write
 * present, or with a startup error whose instructions work.
 */
import { cp, mkdtemp, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { excuseLine } from '../validators/excuses.js';
import type { World } from '../world.js';
import { Round } from './round.js';

/** Runs round i with the seed `first + i`. Returns true if there was no violation. */
export async function damageRounds(first: number, rounds: number): Promise<boolean> {
  console.log(`seed ${first}: npm run chaos -- --damage --rounds ${rounds} --seed ${first}`);
  let violated = 0;
  let excused = 0;
  for (let seed = first; seed < first + rounds; seed++) {
    const round = await Round.play(seed);
    try {
      console.log(`seed ${seed}: ${round.story.join('; ')}`);
      if (round.isExcused) excused++;
      if (round.violations.length === 0) continue;
      violated++;
      for (const sentence of round.violations) console.log(`  VIOLATION ${sentence}`);
      console.log(`  replay: npm run chaos -- --damage --rounds 1 --seed ${seed}; files: ${await keep(round.world)}`);
    } finally {
      await round.world.close();
    }
  }
  console.log(`${rounds} rounds, ${violated} with violations`);
  console.log(excuseLine('acceptedLoss', excused));
  return violated === 0;
}

/** Saves the members' data and logs, and returns the directory. */
async function keep({ cluster }: World): Promise<string> {
  const directory = await mkdtemp(path.join(tmpdir(), 'quorate-damage-'));
  await cp(cluster.directory, directory, { recursive: true });
  for (const name of cluster.started) await writeFile(path.join(directory, `${name}.log`), cluster.output(name));
  return directory;
}
