/**
 * Checks that this checkout is backward compatible with each release (see README.md in this directory). Exits with 1 if
 * a check fails.
 *
 *   npm run verify -- compat [GROUP…] [--release VERSION] [--short] [--tls] [--verbose] [--keep] [--report FILE]
 */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { parseArgs } from 'node:util';
import { releasedDefinitions, releasedModules } from './built-release.js';
import { Checks, type Count } from './checks.js';
import { applies, groups, needsBuild } from './plan.js';
import { takeRecordedPorts } from './ports.js';
import { killAll } from './processes.js';
import { releaseOf, releases } from './releases.js';
import { installCheckout, installRelease, type Versions } from './versions.js';

/** The number of concurrent groups, which equals the number of CPUs in CI. */
const atOnce = 2;

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    short: { type: 'boolean', default: false },
    tls: { type: 'boolean', default: false },
    verbose: { type: 'boolean', default: false },
    keep: { type: 'boolean', default: false },
    release: { type: 'string' },
    report: { type: 'string' },
  },
});

const unknown = positionals.filter((name) => !(name in groups));
if (unknown.length > 0) {
  console.error(`unknown group: ${unknown.join(', ')}; the groups are ${Object.keys(groups).join(', ')}`);
  process.exit(2);
}

const chosen = values.release === undefined ? releases : [releaseOf(values.release)];
const count: Count = { passed: 0, failed: 0 };
const work = mkdtempSync(path.join(tmpdir(), 'quorate-compat-'));
for (const signal of ['SIGINT', 'SIGTERM'] as const)
  process.once(signal, () => void end().then(() => process.exit(130)));
for (const name of ['QUORATE_ENDPOINTS', 'QUORATE_NAMESPACE', 'QUORATE_CONTEXT', 'QUORATE_CONTEXTS_FILE'])
  delete process.env[name];
process.env.NO_COLOR = '1';

const names = positionals.length > 0 ? positionals : Object.keys(groups);
const ports = names.some((name) => groups[name]?.only === 'recorded') ? await takeRecordedPorts() : undefined;
try {
  await play();
} finally {
  await end();
  ports?.close();
}
if (count.failed > 0) console.log('see test/compat/README.md for the compatibility policy');
console.log(`compat: ${count.passed} passed, ${count.failed} failed`);
if (values.report !== undefined) writeFileSync(values.report, JSON.stringify(count));
process.exit(count.failed > 0 || count.passed === 0 ? 1 : 0);

async function play(): Promise<void> {
  const checkout = await checksOf('setup').check('this checkout is installed', () => installCheckout(work));
  if (!checkout) return;
  const pairs: Versions[] = [];
  for (const release of chosen.toReversed())
    await checksOf('setup').check(`${release.version} is installed`, async () => {
      const modules = needsBuild(release, values.short, names) ? releasedModules : releasedDefinitions;
      pairs.push(await installRelease(work, release, checkout, modules));
    });
  const planned = Object.entries(groups)
    .filter(([name]) => names.includes(name))
    .flatMap(([name, entry]) =>
      pairs
        .filter(({ release }) => applies(entry, release, values.short))
        .map((versions) => ({ name, entry, versions })),
    );
  const worker = async (left: typeof planned) => {
    for (let next = left.shift(); next !== undefined; next = left.shift()) {
      const { name, entry, versions } = next;
      const checks = checksOf(`${versions.release.version} ${name}`);
      const begin = performance.now();
      try {
        await entry.play({ versions, checks, short: values.short, tls: values.tls, keep: values.keep });
      } catch (error) {
        checks.fail('the rest of the group was skipped', error);
      }
      checks.note(`took ${((performance.now() - begin) / 1_000).toFixed(0)} s`);
    }
  };
  const concurrent = planned.filter(({ entry }) => !entry.runsAlone);
  await Promise.all(Array.from({ length: atOnce }, () => worker(concurrent)));
  await worker(planned.filter(({ entry }) => entry.runsAlone));
}

function checksOf(group: string): Checks {
  return new Checks(group, count, values.verbose);
}

async function end(): Promise<void> {
  await killAll();
  if (values.keep) console.log(`kept: ${work}`);
  else rmSync(work, { recursive: true, force: true });
}
