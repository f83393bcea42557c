/** `npm run verify -- scarcity [--last-release] [--only SCENARIO,…]` */
import { once } from 'node:events';
import { setTimeout as pause } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { present } from '../../src/base/assert.js';
import { mebibytes } from '../../src/base/bytes.js';
import { errorMessage } from '../../src/base/thrown.js';
import { releasedCommand } from '../compat/built-release.js';
import { Load } from './load.js';
import { expectRecovery } from './readers.js';
import { expectNoLoss, scenarios } from './scenarios.js';
import { Site } from './site.js';

/** Only catches hangs. */
const scenarioMs = 600_000;

const { values } = parseArgs({ options: { 'last-release': { type: 'boolean' }, only: { type: 'string' } } });
const names = values.only?.split(',') ?? Object.keys(scenarios);
const unknown = names.find((name) => !Object.hasOwn(scenarios, name));
if (unknown !== undefined) {
  console.error(`there is no scenario "${unknown}"; the scenarios are ${Object.keys(scenarios).join(', ')}`);
  process.exit(2);
}
const script = values['last-release'] ? await releasedCommand() : undefined;

function report(line: string): void {
  console.log(`${String(Math.round(process.uptime())).padStart(4)} s  ${line}`);
}

/** A signal must not end this process at once, because cgroups outlive it. */
let isInterrupted = false;
const interruption = Promise.race(['SIGINT', 'SIGTERM'].map((signal) => once(process, signal))).then(() => {
  isInterrupted = true;
  throw new Error('interrupted');
});

async function passes(name: string): Promise<boolean> {
  const { resources, run } = present(scenarios[name], 'the names were checked');
  report(`${name}: ${JSON.stringify(resources)}`);
  const site = await Site.prepare(resources, script);
  const scene = { site, load: new Load(site), report };
  const timeout = pause(scenarioMs, undefined, { ref: false }).then(() => Promise.reject(new Error('timed out')));
  const steps = async (): Promise<void> => {
    await site.start();
    await run(scene);
    await expectRecovery(scene);
    await expectNoLoss(scene);
  };
  try {
    await Promise.race([steps(), site.failure, timeout, interruption]);
    report(`${name} passed; a member held at most ${mebibytes(site.peakBytes)}`);
    return true;
  } catch (error) {
    report(`${name} FAILED after ${scene.load.acknowledged.length} writes: ${errorMessage(error)}`);
    return false;
  } finally {
    scene.load.close();
    await site.stop();
  }
}

const failed: string[] = [];
for (const name of names) if (isInterrupted || !(await passes(name))) failed.push(name);
report(failed.length === 0 ? 'all scenarios passed' : `failed: ${failed.join(', ')}`);
// The steps of a failed scenario may still be waiting.
process.exit(failed.length === 0 ? 0 : 1);
