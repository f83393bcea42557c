/** Tests which files the two pipelines run. */
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import path from 'node:path';
import { expect, test } from 'vitest';
import { parse } from 'yaml';
import { allFiles, gateFiles, longProjects, mayRepeat, startsMembers, withMembers } from '../../.ci/test-files.mjs';

test('every file runs in --full, and those of the gate are in its projects', () => {
  const list = ['node_modules/vitest/vitest.mjs', 'list', '--filesOnly', '--json'];
  const listed: { file: string; projectName: string }[] = JSON.parse(
    execFileSync(process.execPath, list, { encoding: 'utf8' }),
  );
  const filesOf = (projects: readonly string[]) =>
    listed
      .filter(({ projectName }) => projectName.startsWith('short') || projects.includes(projectName))
      .map(({ file }) => path.relative('.', file));
  expect(filesOf(Object.values(longProjects).flat()).sort()).toEqual(allFiles);
  const { shared, isolated, models } = longProjects;
  expect(filesOf([...shared, ...isolated, ...models])).toEqual(expect.arrayContaining([...gateFiles]));
});

test('the gate has at most twelve long files that start members', () => {
  expect(withMembers.length).toBeLessThanOrEqual(12);
  expect(startsMembers('test/e2e/watch.long.test.ts')).toBe(true);
  expect(startsMembers('test/cli/names.long.test.ts')).toBe(false);
});

test('the gate has every in-process test of the core, the replica, storage and the client', () => {
  const inProcess = allFiles.filter(
    (file) => /^test\/(core|replica|storage|client)\//.test(file) && !startsMembers(file),
  );
  expect(inProcess.length).toBeGreaterThan(100);
  expect(inProcess.filter((file) => !gateFiles.includes(file))).toEqual([]);
});

test("every entry of the gate's lists matches a file", () => {
  const { fullOnly, neverRepeated } = parse(readFileSync('.ci/gate.yml', 'utf8'));
  const entries: string[] = [...withMembers, ...fullOnly, ...neverRepeated.files];
  expect(entries.filter((entry) => !allFiles.some((file) => file.includes(entry)))).toEqual([]);
});

test("the testing page's table leads to every file outside the gate", () => {
  const table = /^\| Change \|.*((?:\n\|.*)+)/m.exec(readFileSync('docs/internals/testing.md', 'utf8'))?.[1] ?? '';
  const filters = [...table.matchAll(/^\|[^|]+\| `([^`]+)` \|/gm)].flatMap(([, words = '']) => words.split(' '));
  expect(filters.filter((filter) => !allFiles.some((file) => file.includes(filter)))).toEqual([]);
  // The row for protocols takes a name instead of a filter.
  const outside = allFiles.filter((file) => !gateFiles.includes(file) && !/^test\/protocols\/(?!quorate)/.test(file));
  expect(outside.filter((file) => !filters.some((filter) => file.includes(filter)))).toEqual([]);
});

test.each(['Durability', 'Linearizability'])('the tests of the guarantee %s are never repeated', (guarantee) => {
  const rows = readFileSync('docs/internals/guarantees.md', 'utf8').split('\n');
  const files = rows.find((row) => row.startsWith(`| **${guarantee}.**`))?.match(/test\/[^`]+\.test\.ts/g) ?? [];
  expect(files).not.toEqual([]);
  expect(files.filter((file) => mayRepeat({ step: 'members', file }))).toEqual([]);
});

test('an ordinary file may be repeated, but no file of the models', () => {
  const file = 'test/fuzz/any.long.test.ts';
  expect(['long', 'models'].map((step) => mayRepeat({ step, file }))).toEqual([true, false]);
});
