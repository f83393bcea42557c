/** Caches what the scenario observed of a release, which changes only when the scenario does. */
import { createHash } from 'node:crypto';
import { existsSync, readdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { deserialize, serialize } from 'node:v8';
import { cache } from '../../built-release.js';
import type { Release } from '../../releases.js';

/** The code outside test/compat that decides what the scenario sends or notes. */
const helpers = [
  '../protocols/eureka/rest.ts',
  '../protocols/zookeeper/calls.ts',
  '../protocols/zookeeper/client.ts',
  '../support/issuer.ts',
  '../support/sso-login.ts',
  '../support/sso-provider.ts',
  '../support/words.ts',
];

function hashOfScenario(): string {
  const home = path.join(import.meta.dirname, '../..');
  const own = readdirSync(home, { recursive: true, encoding: 'utf8' }).filter((file) => /\.(ts|mjs)$/.test(file));
  const hash = createHash('sha256').update(process.version);
  for (const file of [...own.sort(), ...helpers]) hash.update(readFileSync(path.join(home, file)));
  return hash.digest('hex');
}

/** Computed when the modules are loaded, so that an edit during a run does not count. */
const scenario = hashOfScenario();

const fileOf = ({ commit }: Release) => path.join(cache, commit, `observed-${scenario}`);

export function loadObservation<Observed>(release: Release): Observed | undefined {
  return existsSync(fileOf(release)) ? deserialize(readFileSync(fileOf(release))) : undefined;
}

export function saveObservation(release: Release, observed: object): void {
  // The rename keeps a concurrent run from reading a partial file.
  const temporary = `${fileOf(release)}.${process.pid}`;
  writeFileSync(temporary, serialize(observed));
  renameSync(temporary, fileOf(release));
}
