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
import { Checks, type Count } from './checks.js';
import type { Group } from './group.js';
import { cli } from './groups/cli.js';
import { client } from './groups/client.js';
import { data } from './groups/data.js';
import { publicInterface } from './groups/interface.js';
import { libraries } from './groups/libraries.js';
import { masterKey } from './groups/master-key.js';
import { poisoned } from './groups/poisoned.js';
import { protocol, protoFilesStay } from './groups/protocol.js';
import { quota } from './groups/quota.js';
import { rolling } from './groups/rolling.js';
import { state } from './groups/state.js';
import { takeRecordedPorts } from './ports.js';
import { killAll } from './processes.js';
import { settingsFiles } from './protocol/settings-files.js';
import { type Release, releaseOf, releases } from './releases.js';
import { installCheckout, installRelease, type Versions } from './versions.js';

interface Entry {
  readonly play: Group;
  /** The releases that the group checks (see Release.isRecorded). Defaults to all. */
  readonly only?: 'recorded' | 'live';
  /** The releases that the group checks with --short. Defaults to all. */
  readonly short?: 'newest' | 'none';
}

/** The longest first, so that the workers finish together. */
const groups: Readonly<Record<string, Entry>> = {
  rolling: { play: rolling, short: 'newest' },
  state: { play: state, only: 'live', short: 'newest' },
  interface: { play: publicInterface, only: 'live', short: 'newest' },
  client: { play: client, short: 'newest' },
  cli: { play: cli, only: 'recorded', short: 'none' },
  libraries: { play: libraries, only: 'live', short: 'newest' },
  data: { play: data, only: 'recorded' },
  protocol: { play: protocol, only: 'recorded' },
  poisoned: { play: poisoned, only: 'live' },
  'master-key': { play: masterKey, only: 'live' },
  quota: { play: quota, only: 'live', short: 'newest' },
  settings: { play: settingsFiles },
  proto: { play: protoFilesStay },
};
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
      pairs.push(await installRelease(work, release, checkout));
    });
  const left = Object.entries(groups)
    .filter(([name]) => names.includes(name))
    .flatMap(([name, entry]) =>
      pairs.filter(({ release }) => applies(entry, release)).map((versions) => ({ name, entry, versions })),
    );
  const worker = async () => {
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
  await Promise.all(Array.from({ length: atOnce }, worker));
}

function applies({ only, short }: Entry, release: Release): boolean {
  if (only === (release.isRecorded ? 'live' : 'recorded')) return false;
  return !values.short || short === undefined || (short === 'newest' && release === releases.at(-1));
}

function checksOf(group: string): Checks {
  return new Checks(group, count, values.verbose);
}

async function end(): Promise<void> {
  await killAll();
  if (values.keep) console.log(`kept: ${work}`);
  else rmSync(work, { recursive: true, force: true });
}
