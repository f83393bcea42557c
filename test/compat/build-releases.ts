/** Fills the cache of built releases ahead of the tests that need them, and prints the path of each command. */
import { releasedCommand } from './built-release.js';
import { releases } from './releases.js';

for (const { version } of releases.toReversed()) console.log(`${version}: ${await releasedCommand(version)}`);
