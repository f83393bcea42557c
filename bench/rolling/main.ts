/**
 * Runs `quorate cluster restart` under load: an upgrade from the last release, a downgrade, another upgrade that
 * raises the feature level, and a plain restart. Fails if a request fails or a watch misses an event.
 *
 *    npm run bench -- rolling [--rate 500]
 */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { KNOWN_LEVEL } from '../../src/base/levels.js';
import { packageVersion } from '../../src/base/package.js';
import type { Restarted } from '../../src/cli/rolling/restart.js';
import { MixedCluster, membersOnFreePorts } from '../../test/compat/mixed-cluster.js';
import { killAll, run } from '../../test/compat/processes.js';
import { lastRelease } from '../../test/compat/releases.js';
import { installCheckout, installRelease, type Version } from '../../test/compat/versions.js';
import { SteadyLoad } from './load.js';

const { values } = parseArgs({
  options: { rate: { type: 'string', default: '500' } },
});
const work = mkdtempSync(path.join(tmpdir(), 'quorate-rolling-'));
const versions = await installRelease(work, lastRelease, await installCheckout(work));
const members = await membersOnFreePorts();
const cluster = new MixedCluster(versions, path.join(work, 'rolling'), members);
/** The version that a member runs at its next start. Undefined once the run is over. */
let installed: Version | undefined = 'old';

for (const signal of ['SIGINT', 'SIGTERM'] as const)
  process.once(signal, () => void end().then(() => process.exit(130)));
try {
  for (const { name } of members) supervise(name);
  await quorate('cluster', 'wait', '--timeout', '1m');
  await underLoad('baseline', () => pause(5_000));
  await underLoad(`upgrade from ${lastRelease.version}`, () => rollTo('new'));
  await underLoad(`downgrade to ${lastRelease.version}`, () => rollTo('old'));
  await underLoad('upgrade, raise feature level', async () => {
    await rollTo('new');
    assert.deepEqual(JSON.parse(await quorate('cluster', 'upgrade')), { level: KNOWN_LEVEL });
  });
  await underLoad('restart', () => rollTo('new'));
  await cluster.expectSameState();
  console.log('all members have the same state');
} finally {
  await end();
}

/** Restarts a member after a clean exit, as a service manager would. */
function supervise(name: string): void {
  if (installed === undefined) return;
  const child = cluster.start(name, installed);
  writeFileSync(path.join(work, `${name}.pid`), String(child.pid));
  child.once('exit', (code) => {
    if (code === 0) supervise(name);
    else if (installed) console.log(`${name} exited with code ${code}: ${cluster.lastLogLines(name)}`);
  });
}

async function rollTo(version: Version): Promise<void> {
  installed = version;
  const response = await quorate('cluster', 'restart', '--wait', '1m', '--', 'sh', '-c', 'kill $(cat {name}.pid)');
  const { restarted }: { restarted: Restarted[] } = JSON.parse(response);
  assert.deepEqual(
    restarted.map((member) => member.version),
    members.map(() => (version === 'old' ? lastRelease.version : packageVersion())),
  );
}

async function quorate(...line: string[]): Promise<string> {
  const command = [...versions.new.command, '--endpoints', cluster.endpoints, '--json', ...line];
  const { code, output, errors } = await run(command, { cwd: work });
  assert.equal(code, 0, errors);
  return output;
}

async function underLoad(what: string, action: () => Promise<void>): Promise<void> {
  const load = await SteadyLoad.start({ endpoints: cluster.endpoints }, Number(values.rate));
  try {
    await action();
  } finally {
    const { calls, seconds, failures, missed, longestPauseMs, slowestCallMs } = await load.end();
    console.log(
      `${what.padEnd(30)}${calls} calls at ${Math.round(calls / seconds)}/s, ${failures.length} failed, ${missed.length} missed; ` +
        `longest pause ${Math.round(longestPauseMs)} ms, slowest call ${Math.round(slowestCallMs)} ms`,
    );
    for (const sentence of [...failures.slice(0, 5), ...missed.slice(0, 5)]) console.log(`  ${sentence}`);
    if (calls < 0.98 * seconds * Number(values.rate)) console.log('  this host is too busy to sustain the rate');
    if (failures.length + missed.length > 0) process.exitCode = 1;
  }
}

async function end(): Promise<void> {
  installed = undefined;
  await cluster.down();
  await killAll();
  rmSync(work, { recursive: true, force: true });
}
