import { spawnSync } from 'node:child_process';
import { mkdtempSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { onTestFinished } from 'vitest';
import { freePort, until } from '../../src/testing/index.js';
import { launch, stop } from '../compat/processes.js';

export const hasPrometheus = spawnSync('prometheus', ['--version']).status === 0;

/** Runs a real Prometheus until the test ends. */
export async function startPrometheus() {
  const directory = mkdtempSync(path.join(tmpdir(), 'quorate-'));
  const file = (name: string) => path.join(directory, name);
  const address = `127.0.0.1:${await freePort()}`;
  const job = { job_name: 'apps', file_sd_configs: [{ files: [file('targets.json')], refresh_interval: '5s' }] };
  writeFileSync(file('prometheus.yml'), JSON.stringify({ global: { scrape_interval: '2s' }, scrape_configs: [job] }));
  const flags = [`--config.file=${file('prometheus.yml')}`, `--storage.tsdb.path=${file('data')}`];
  const child = launch(['prometheus', ...flags, `--web.listen-address=${address}`], {
    env: { PATH: process.env.PATH },
    stdio: 'ignore',
  });
  onTestFinished(async () => {
    await stop(child, 'SIGKILL');
    rmSync(directory, { recursive: true });
  });
  const url = `http://${address}`;
  await until(
    'Prometheus is ready',
    () =>
      fetch(`${url}/-/ready`).then(
        ({ ok }) => ok,
        () => false,
      ),
    60_000,
  );
  const targets: string[] = [];
  return {
    url,
    scrape(target: string): void {
      targets.push(target);
      writeFileSync(file('next'), JSON.stringify([{ targets }]));
      renameSync(file('next'), file('targets.json'));
    },
  };
}
