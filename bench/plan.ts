/**
 * Times `quorate plan` as a whole process, for a directory whose documents are all unchanged. One in ten has a layer,
 * and all are covered by a schema.
 *
 *    npm run bench -- plan [--documents 1000,10000] [--rounds 3]
 */

import { spawnSync } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { startCluster, type TemporaryCluster } from '../src/testing/index.js';
import { median } from '../test/support/median.js';
import { aligned } from './table.js';

const { values } = parseArgs({
  options: { documents: { type: 'string', default: '1000,10000' }, rounds: { type: 'string', default: '3' } },
});
const main = fileURLToPath(new URL('../dist/cli/main.js', import.meta.url));

function writeDirectory(directory: string, count: number): void {
  const entries: string[] = [];
  mkdirSync(path.join(directory, 'documents/prod'), { recursive: true });
  for (let i = 0; i < count; i++) {
    writeFileSync(path.join(directory, `documents/prod/${i}.json`), JSON.stringify({ id: i, text: 'x'.repeat(500) }));
    if (i % 10 === 1) entries.push(`  prod/${i}.json: {layers: [prod/${i - 1}.json]}`);
  }
  writeFileSync(path.join(directory, 'schema.json'), '{"required": ["id"]}');
  const manifest = ['name: bench', 'schemas: {prod/*: {file: schema.json}}', 'documents:', ...entries];
  writeFileSync(path.join(directory, 'quorate.yaml'), manifest.join('\n'));
}

/** Returns the command's duration in seconds. A plan that finds a difference fails. */
function timed({ endpoints }: TemporaryCluster, ...words: string[]): number {
  const startedAt = performance.now();
  const { status, stderr } = spawnSync(process.execPath, [main, ...words, '--endpoints', endpoints.join()], {
    stdio: ['ignore', 'ignore', 'pipe'],
  });
  if (status !== 0) throw new Error(`quorate ${words[0]} exited with ${status}: ${stderr}`);
  return (performance.now() - startedAt) / 1_000;
}

const rows: string[][] = [];
for (const count of values.documents.split(',').map(Number)) {
  const cluster = await startCluster();
  try {
    const directory = path.join(cluster.directory, 'bench');
    writeDirectory(directory, count);
    const apply = timed(cluster, 'apply', directory, '--yes');
    const plans = Array.from({ length: Number(values.rounds) }, () => timed(cluster, 'plan', directory));
    rows.push([String(count), apply.toFixed(2), median(plans).toFixed(2)]);
  } finally {
    await cluster.dispose();
  }
}
console.log(aligned([['documents', 'first apply (s)', 'unchanged plan (s, median)'], ...rows]));
