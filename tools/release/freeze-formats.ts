/** `npm run release:formats`: makes the current JSON formats the listing that later commits are compared with. */
import { fileURLToPath } from 'node:url';
import { KNOWN_LEVEL, since } from '../../src/base/levels.js';
import { readDeclarations } from '../formats/declarations.js';
import { compatibilityProblems, listingFile, readAdditions, readListing, writeListing } from '../formats/listing.js';
import { shapesOf } from '../formats/shape.js';
import { versionOf } from './versions.js';

const root = fileURLToPath(new URL('../..', import.meta.url));
const formats = shapesOf(readDeclarations(root).groups);
// Otherwise a new listing would hide an incompatible change.
const problems = compatibilityProblems(readListing(root), formats, readAdditions(root), since);
if (problems.length > 0) {
  console.error(`error: ${listingFile} was not changed\n\n${problems.join('\n\n')}`);
  process.exitCode = 1;
} else {
  const version = versionOf(root);
  writeListing(root, { version, level: KNOWN_LEVEL, formats });
  console.log(`${listingFile} now lists the formats of ${version}, at feature level ${KNOWN_LEVEL}`);
}
