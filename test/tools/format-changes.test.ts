/** How changes of a JSON format are classified, and what the check demands for each. */
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import type { Composite, JsonType } from '../../tools/formats/declarations.js';
import {
  type Addition,
  additionsFile,
  compatibilityProblems,
  readAdditions,
  readListing,
  releaseProblems,
  writeListing,
} from '../../tools/formats/listing.js';
import { differencesOf, type Shape, shapeOf } from '../../tools/formats/shape.js';

const text = ['string'];
const optional = ['absent', 'string'];
const put = { '.kind': ['"put"'], '.key': text };
const drop = { '.kind': ['"drop"'], '.key': text };

it.each<[string, Shape, Shape, string[]]>([
  ['nothing', [put, drop], [drop, put], []],
  ['a rename', [{ '.a': optional }], [{ '.b': optional }], ['f.a: removed', 'f.b: added']],
  [
    'a nested type',
    [{ '[*]': [{ '.a': text }] }],
    [{ '[*]': [{ '.a': ['number'] }] }],
    ['f[*].a = string: removed', 'f[*].a = number: added'],
  ],
  ['a number', ['1', '2'], ['1', '3'], ['f = 2: removed', 'f = 3: added']],
  ['a field made required', [{ '.a': optional }], [{ '.a': text }], ['f.a: made required']],
  ['a field made optional', [{ '.a': text }], [{ '.a': optional }], ['f.a = absent: added']],
  ['a new required field', [put], [{ ...put, '.a': text }], ['f.a: added as required']],
  ['a longer tuple', [{ '[0]': text }], [{ '[0]': text, '[1]': text }], ['f[1]: added as required']],
  ['a list that becomes a map', [{ '[*]': text }], [{ '.*': text }], ['f[*]: removed', 'f.*: added as required']],
  ['a new variant', [put], [put, drop], ['f = {.kind="drop"}: added']],
  ['a removed variant', [put, drop], [put], ['f = {.kind="drop"}: removed']],
  [
    'a new field of all variants',
    [put, drop],
    [drop, put].map((each) => ({ ...each, '.a': optional })),
    ['f.a: added'],
  ],
  [
    'a field that moves to another variant',
    [{ ...put, '.a': optional }, drop],
    [put, { ...drop, '.a': optional }],
    ['f.a: added', 'f.a: removed'],
  ],
])('classifies %s', (_name, before, after, expected) => {
  const found = differencesOf({ f: before }, { f: after }).map(({ path, change }) => `${path}: ${change}`);
  expect(found.sort()).toEqual(expected.toSorted());
});

it('a shape has neither the names of types, nor comments, nor the order of fields', () => {
  const typeOf = (name: string, fields: string[]): JsonType => {
    const node: Composite = { kind: 'object', name, fields: [] };
    const type = { alternatives: [node, 'null'] };
    node.fields.push(...fields.map((field) => ({ name: field, comment: name, type })));
    return type;
  };
  expect(JSON.stringify(shapeOf(typeOf('A', ['x', 'y'])))).toBe(JSON.stringify(shapeOf(typeOf('B', ['y', 'x']))));
  expect(shapeOf(typeOf('A', ['x']))).toEqual(['null', { '.x': ['null', 'recursion 1'] }]);
});

const listing = { version: '1.0.0', level: 5, formats: { f: [put] } };
const problemsOf = (formats: Record<string, Shape>, ...additions: Addition[]) =>
  compatibilityProblems(listing, formats, additions, { old: 5, next: 6 }).join('\n');

it('an addition needs an unreleased feature level or a reason', () => {
  const formats = { f: [put], g: text };
  expect(problemsOf(formats)).toContain("- 'g'");
  expect(problemsOf(formats, { level: 'next', paths: ['g'] })).toBe('');
  expect(problemsOf(formats, { needsNoLevel: 'ignored', paths: ['g'] })).toBe('');
  for (const level of ['old', 'misspelled'])
    expect(problemsOf(formats, { level, paths: ['g'] })).toContain('unknown or already released');
  expect(problemsOf({ f: [put] }, { level: 'next', paths: ['g'] })).toContain('no additions since 1.0.0');
});

it('a feature level does not permit a removal', () => {
  expect(problemsOf({ g: [put] }, { level: 'next', paths: ['f', 'g'] })).toContain('f: removed');
});

it('only a peer query can lose a field that the last release does not read', () => {
  const problemsAfterRemoval = (name: string, ...additions: Addition[]) => {
    const released = { ...listing, formats: { [name]: [{ '.a': text, '.b': text }] } };
    return compatibilityProblems(released, { [name]: [{ '.a': text }] }, additions, {}).join('\n');
  };
  const unread = (...paths: string[]) => ({ unread: 'ignored', paths });
  expect(problemsAfterRemoval('peerResults[q]')).toContain('peerResults[q].b: removed');
  expect(problemsAfterRemoval('peerResults[q]', unread('peerResults[q].b'))).toBe('');
  expect(problemsAfterRemoval('commands[c]', unread('commands[c].b'))).toContain('commands[c].b: removed');
  expect(problemsOf({ f: [put] }, unread('peerResults[q].b'))).toContain('no removals from peer queries');
  expect(problemsOf({ f: [put], g: text }, unread('g'))).toContain("- 'g'");
});

it('a release needs its own listing, which replaces the additions', () => {
  const root = mkdtempSync(path.join(tmpdir(), 'quorate-formats-'));
  onTestFinished(() => rmSync(root, { recursive: true }));
  const additions = path.join(root, additionsFile);
  mkdirSync(path.dirname(additions), { recursive: true });
  writeFileSync(additions, '# Help.\n- level: next\n  paths: [g]\n');
  writeListing(root, listing);
  expect(readListing(root)).toEqual(listing);
  expect(readFileSync(additions, 'utf8')).toBe('# Help.\n');
  expect(releaseProblems(root, '1.0.0')).toEqual([]);
  expect(releaseProblems(root, '1.1.0').join()).toContain('npm run release:formats');
  writeFileSync(additions, '- level: next\n  paths: [g]\n');
  expect(releaseProblems(root, '1.0.0')).toHaveLength(1);
  writeFileSync(additions, '- needsNoLevel: ""\n  paths: [g]\n');
  expect(() => readAdditions(root)).toThrow('"level", "needsNoLevel" or "unread"');
});
