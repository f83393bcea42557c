/** Tests how the gate repeats failed files, with a real Vitest on small files whose runs fail as planned. */
import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { expect, onTestFinished, test } from 'vitest';

const ci = path.resolve('.ci');
const pipeline = `
import { repeatFailedFiles } from '${ci}/repeat.mjs';
import { Steps } from '${ci}/steps.mjs';
const vitest = [process.execPath, '${path.resolve('node_modules/vitest/vitest.mjs')}', 'run', '--globals', '--pool=threads'];
const steps = new Steps('reports');
await steps.test('tests', vitest, { env: { STEP_VARIABLE: 'set' } });
if (process.argv[2]) await steps.run('check', ['false']);
await repeatFailedFiles(steps, ({ file }) => file !== 'model.test.js', vitest);
process.argv.splice(2, 1, 'reports', ...steps.counted.keys());
await import('${ci}/report.mjs');`;

/** @param plan what each run does, where a run beyond the plan passes */
const testFile = (name: string, plan: readonly string[]) => `
import { appendFileSync, readFileSync } from 'node:fs';
appendFileSync('runs', '${name} ');
const act = ${JSON.stringify(plan)}[readFileSync('runs', 'utf8').split('${name} ').length - 2] ?? '';
afterAll(() => expect(act).not.toBe('fail a hook'));
test('works', async () => {
  if (act.includes('throw')) await new Promise((resolve) => setImmediate(() => { setImmediate(resolve); throw new Error('stray'); }));
  expect([process.env.STEP_VARIABLE, /fail$/.test(act)]).toEqual(['set', false]);
});`;

function runGate(plans: Record<string, string[]>, ...args: string[]) {
  const cwd = mkdtempSync(path.join(tmpdir(), 'quorate-'));
  onTestFinished(() => rmSync(cwd, { recursive: true }));
  writeFileSync(path.join(cwd, 'pipeline.mjs'), pipeline);
  for (const [name, plan] of Object.entries(plans))
    writeFileSync(path.join(cwd, `${name}.test.js`), testFile(name, plan));
  const { stdout, status } = spawnSync(process.execPath, ['pipeline.mjs', ...args], { cwd, encoding: 'utf8' });
  const runs = readFileSync(path.join(cwd, 'runs'), 'utf8').trim().split(' ').length;
  return { status, repeats: runs - Object.keys(plans).length, end: stdout.slice(stdout.lastIndexOf('repeated files')) };
}

test('a failed file passes if it then passes twice, and the last lines name it', () => {
  expect(runGate({ a: ['throw and fail'], b: ['fail a hook'], c: [] })).toEqual({
    status: 0,
    repeats: 4,
    end: expect.stringMatching(
      /^repeated files: 2\n( {2}[ab].test.js failed, and then passed twice\n){2}\d+ passed, 0 failed\n$/,
    ),
  });
});

test.each([
  [['fail', 'fail'], 1],
  [['fail', 'pass', 'throw'], 2],
])('a file whose runs %j fails the gate', (plan, repeats) => {
  const end = expect.stringMatching(/a.test.js failed, and then failed again\n\d+ passed, 2 failed\n$/);
  expect(runGate({ a: plan })).toEqual({ status: 1, repeats, end });
});

test.each([
  ['a file that is never repeated', { a: ['fail'], model: ['fail'] }, []],
  ['six files', Object.fromEntries([...'abcdef'].map((name) => [name, ['fail']])), []],
  ['an uncaught error in a file that passes', { a: ['fail'], b: ['throw'] }, []],
  ['another step', { a: ['fail'] }, ['--fail-check']],
])('nothing is repeated after the failure of %s', (_, plans, args) => {
  expect(runGate(plans, ...args)).toMatchObject({ status: 1, repeats: 0 });
});
