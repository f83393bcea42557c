/**
 * Builds the releases that `--short` needs ahead of the tests, and prints the path of each command.
 *
 *   build-releases.ts [programs|data|GROUP…]
 */
import { releasedCommand } from './built-release.js';
import { needsBuild, plan } from './plan.js';
import { releases } from './releases.js';

const tasks = plan(process.argv.slice(2), true);
for (const release of releases.toReversed())
  if (needsBuild(release, tasks)) console.log(`${release.version}: ${await releasedCommand(release.version)}`);
