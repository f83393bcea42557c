/**
 * A wait that gives up within 30 s of real time fails on a slow host. This finds the literal deadlines of the polling
 * helpers, in the tests that do not use `TestCluster`. It relies on the formatter's indentation to delimit a statement.
 */
import { readdirSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { expect, test } from 'vitest';

const minMs = 30_000;
const vitestDefaultMs = 1_000;
/** This file has examples, and the other one tests `until` in virtual time. */
const exempt = ['time-bounds.test.ts', path.join('testing', 'until.isolated.test.ts')];

const wait = /(?<![.\w])(?:until|untilSucceeds|expect\s*\.poll|vi\.waitFor|vi\.waitUntil)\(/g;
const timeoutOption = /\btimeout: (\d[\d_]*)/;
/** The last argument, or the one before a polling interval. */
const deadlineArgument = /, (\d[\d_]*)(?:, \d+)?,? ?\);$/;

/** Returns the text from `start` to the end of its statement, as one line. */
function statementAt(text: string, start: number): string {
  const indent = /^ */.exec(text.slice(text.lastIndexOf('\n', start) + 1, start))?.[0];
  const statement = new RegExp(`.*(?:\\n+${indent}[ )}].*)*`, 'y');
  statement.lastIndex = start;
  return (statement.exec(text)?.[0] ?? '').replace(/\s+/g, ' ');
}

function deadlineOf(statement: string): number {
  const option = statement.startsWith('until') ? undefined : timeoutOption.exec(statement);
  const argument = statement.startsWith('expect') ? undefined : deadlineArgument.exec(statement);
  const literal = (option ?? argument)?.[1];
  if (literal) return Number(literal.replaceAll('_', ''));
  return statement.startsWith('vi.') ? vitestDefaultMs : Number.POSITIVE_INFINITY;
}

const shortWaits = (text: string): string[] =>
  [...text.matchAll(wait)].map(({ index }) => statementAt(text, index)).filter((each) => deadlineOf(each) < minMs);

test.each([
  ["await until('a', () => b, 5_000);", 1],
  ["await until('a', () => b === 1, 5_000);", 1],
  ["  await until(\n    'a',\n    () => b,\n    20_000,\n    2,\n  );", 1],
  ["await until('a', () => {\n  return b;\n}, 100);", 1],
  ['await expect.poll(a, { timeout: 10_000 }).toBe(1);', 1],
  ['await vi.waitUntil(() => a);', 1],
  ["await until('a', () => b(1, 2));\nc(1, 2);", 0],
  ["await until('a', () => b, 60_000, 2);", 0],
  ["await cluster.until('a', () => b, 3);", 0],
  ['await vi.waitFor(() => a, 60_000);', 0],
])('%j has %i short waits', (text, count) => {
  expect(shortWaits(text)).toHaveLength(count);
});

test('no test without member processes waits for less than 30 s', () => {
  const found = readdirSync(import.meta.dirname, { recursive: true, encoding: 'utf8' })
    .filter((file) => file.endsWith('.test.ts') && !exempt.includes(file))
    .flatMap((file) => {
      const text = readFileSync(path.join(import.meta.dirname, file), 'utf8');
      return text.includes('TestCluster') ? [] : shortWaits(text).map((statement) => `${file}: ${statement}`);
    });
  expect(found).toEqual([]);
});
