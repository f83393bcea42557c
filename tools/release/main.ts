/** `npm run release`: builds every artifact of a release, with checksums. It publishes nothing. */
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { releaseProblems } from '../formats/listing.js';
import { condaPrefix } from '../installed.mjs';
import { type Artifact, artifacts, run } from './artifacts.js';
import { buildRelease, directoryProblems, toolProblems } from './release.js';
import { tagProblems, tagsOfHead, versionOf, versionProblems } from './versions.js';

const usage = `npm run release -- [--tag vX.Y.Z] [--out DIR]

  --tag  require an unchanged checkout of this tag (default: the tag of HEAD, if it has one)
  --out  the directory to create or replace (default: release)`;

const root = fileURLToPath(new URL('../..', import.meta.url));

const dist: Artifact = {
  name: 'dist',
  needs: [],
  build() {
    run(root, process.execPath, 'tools/build.mjs');
    return {};
  },
};

function main(): void {
  const { values } = parseArgs({
    options: { tag: { type: 'string' }, out: { type: 'string' }, help: { type: 'boolean', short: 'h' } },
  });
  if (values.help) {
    console.log(usage);
    return;
  }
  // Falls back to the Helm that the verify tasks have installed.
  process.env.PATH = [process.env.PATH, path.join(condaPrefix, 'bin')].join(path.delimiter);
  // npm runs scripts in the project's root, and passes the user's directory in INIT_CWD.
  const directory =
    values.out === undefined ? path.join(root, 'release') : path.resolve(process.env.INIT_CWD ?? '', values.out);
  const tags = values.tag === undefined ? tagsOfHead(root) : [values.tag];
  const problems = [
    ...versionProblems(root),
    ...tags.flatMap((tag) => tagProblems(root, tag)),
    ...(tags.length > 0 ? releaseProblems(root, versionOf(root)) : []),
    ...directoryProblems(directory),
    ...toolProblems(artifacts),
  ];
  if (problems.length > 0) throw new Error(['nothing was built', ...problems].join('\n- '));
  const version = versionOf(root);
  const checksums = buildRelease({ root, version, directory, artifacts: [dist, ...artifacts], log: console.log });
  console.log(`\n${checksums}\n${directory}: ${tags[0] ?? `${version}, from an untagged checkout`}`);
}

try {
  main();
} catch (error) {
  console.error(`error: ${error instanceof Error ? error.message : error}`);
  process.exitCode = 1;
}
