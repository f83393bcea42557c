/** Builds the drill's programs, from this checkout or from the last release. */
import { mkdirSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { packageFile } from '../../../src/base/package.js';
import { checkout, libraries, libraryNames } from '../../clients/contract/libraries.js';
import type { Launch } from '../../clients/languages.js';
import { releasedClient, releasedCommand, releasedLibraries } from '../../compat/built-release.js';
import { lastRelease } from '../../compat/releases.js';
import { failoverExample } from '../../support/plain-grpc.js';

export interface Installed {
  /** The `quorate` command, as a script for Node.js. */
  readonly script: string;
  /** The module of the release's TypeScript client. Undefined for this checkout. */
  readonly client: string | undefined;
  /** The contract's test program for each library. */
  readonly libraries: Readonly<Record<string, Launch>>;
  /** The command line of the failover example in examples/plain-grpc. */
  readonly plainGrpc: readonly string[];
  /** Becomes the drill's /etc/hosts. */
  readonly hostsFile: string;
}

/** @param without the libraries to leave out */
export async function install(
  directory: string,
  isLastRelease: boolean,
  without: readonly string[],
): Promise<Installed> {
  const release = isLastRelease ? lastRelease : undefined;
  const sources = release
    ? { clients: await releasedLibraries(release), typescript: await releasedClient(release) }
    : checkout;
  const built: Record<string, Launch> = {};
  for (const name of libraryNames.filter((each) => !without.includes(each))) {
    mkdirSync(path.join(directory, name));
    built[name] = await libraries[name].build(sources, path.join(directory, name));
  }
  const hostsFile = path.join(directory, 'hosts');
  writeFileSync(hostsFile, '');
  return {
    script: release ? await releasedCommand() : packageFile('dist/cli/main.js'),
    client: release && sources.typescript,
    libraries: built,
    plainGrpc: await failoverExample(),
    hostsFile,
  };
}
