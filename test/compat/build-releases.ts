/** Builds the releases that .ci/run needs ahead of its tests, and prints the path of each command. */
import { releasedCommand } from './built-release.js';
import { needsBuild, plan } from './plan.js';
import { releases } from './releases.js';

const tasks = plan([], true);
for (const release of releases.toReversed())
  if (needsBuild(release, tasks)) console.log(`${release.version}: ${await releasedCommand(release.version)}`);
