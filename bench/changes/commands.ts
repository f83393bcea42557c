/** Runs the CLI of a built checkout, and generates the documents that its rows use. */
import { execFile } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { promisify } from 'node:util';
import { inBatches } from '../../src/base/collections/batches.js';
import type { ConfigClient } from '../../src/client/index.js';
import { childSeconds } from '../usage.js';

export function cliOf(checkout: string): string {
  return path.join(checkout, 'dist/bin/quorate.cjs');
}

/** Throws unless the command succeeds. No other child process may end meanwhile, because its CPU time would count. */
export async function runCli(checkout: string, endpoint: string, ...line: string[]) {
  const [startedAt, before] = [performance.now(), await childSeconds()];
  const { stdout } = await promisify(execFile)(process.execPath, [cliOf(checkout), ...line], {
    env: { ...process.env, QUORATE_ENDPOINTS: endpoint },
    maxBuffer: 2 ** 26,
  });
  return { output: stdout, wallMs: performance.now() - startedAt, cpuMs: ((await childSeconds()) - before) * 1_000 };
}

export function save(file: string, content: string): void {
  mkdirSync(path.dirname(file), { recursive: true });
  writeFileSync(file, content);
}

/** Returns a YAML document with a `mark`, and five settings in each section. */
export function yamlOf(mark: string, sections = 5): string {
  const section = (n: number) =>
    `section${n}:\n  host: host-${n}.${mark}.example\n  port: ${8_000 + n}\n  enabled: true\n  ratio: 0.${n + 1}\n  zones: [a, b]\n`;
  return `mark: ${mark}\n${Array.from({ length: sections }, (_, n) => section(n)).join('')}`;
}

/** Publishes `PREFIX0.yaml` and the following documents. */
export async function publishAll(config: ConfigClient, prefix: string, count: number, mark: string): Promise<void> {
  const documents = Array.from({ length: count }, (_, n) => ({
    name: `${prefix}${n}.yaml`,
    value: Buffer.from(yamlOf(`${mark}-${n}`)),
  }));
  for (const batch of inBatches(documents))
    await config.publish(batch.map(({ name, value }) => ({ name, put: value })));
}
