/** Builds the releases that .ci/run needs ahead of its tests, and prints the path of each command. */
import { releasedCommand } from './built-release.js';
import { needsBuild } from './plan.js';
import { releases } from './releases.js';

// The restore drill runs the client of 0.3.0.
const needed = releases.filter((release) => needsBuild(release, true) || release.version === '0.3.0');
for (const { version } of needed.toReversed()) console.log(`${version}: ${await releasedCommand(version)}`);
