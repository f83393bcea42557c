/** Sorts the test files by the lists in gate.yml. `node .ci/test-files.mjs` prints the files that only `--full` runs. */
import { readdirSync, readFileSync, statSync } from 'node:fs';
import path from 'node:path';
import { parse } from 'yaml';

const lists = parse(readFileSync('.ci/gate.yml', 'utf8'));
const isIn = (list, file) => list.some((part) => file.includes(part));

/** `TestCluster` and `quorate/testing` both start their members with this module. */
const memberProcesses = 'src/testing/member-processes.ts';

const imports = new Map();

/** Returns the project's files that a file imports for more than their types. */
function importsOf(file) {
  if (!imports.has(file)) {
    const text = statSync(file, { throwIfNoEntry: false })?.isFile() ? readFileSync(file, 'utf8') : '';
    const names = [...text.matchAll(/^(?:import|export) (?!type )[^;']*'(\.[^']+)'/gm)].map(([, name]) => name);
    imports.set(
      file,
      names.map((name) => path.join(path.dirname(file), name.replace(/\.js$/, '.ts'))),
    );
  }
  return imports.get(file);
}

export function startsMembers(test) {
  const reached = new Set([test]);
  // The loop also visits the files that it adds. The CLI can start members, but a test that imports it need not.
  for (const file of reached)
    if (!file.startsWith('src/') || file.startsWith('src/testing/'))
      for (const imported of importsOf(file)) reached.add(imported);
  return reached.has(memberProcesses);
}

export const allFiles = readdirSync('test', { recursive: true })
  .map((file) => path.join('test', file))
  .filter((file) => file.endsWith('.test.ts') && !file.includes('node_modules'))
  .sort();
const isLong = (file) => file.endsWith('.long.test.ts');

/** The projects in vitest.config.ts that hold the long tests, by the way that they run. */
export const longProjects = {
  shared: ['long'],
  isolated: ['long-isolated', 'long-mocked'],
  models: ['long-models', 'long-models-isolated'],
  drills: ['long-drills'],
};

export const { withMembers } = lists;
export const withoutMembers = allFiles.filter(
  (file) => isLong(file) && !withMembers.includes(file) && !isIn(lists.fullOnly, file) && !startsMembers(file),
);
export const gateFiles = [...allFiles.filter((file) => !isLong(file)), ...withoutMembers, ...withMembers];
export const mayRepeat = ({ step, file }) =>
  !lists.neverRepeated.steps.includes(step) && !isIn(lists.neverRepeated.files, file);

if (process.argv[1] === import.meta.filename)
  console.log(allFiles.filter((file) => !gateFiles.includes(file)).join('\n'));
