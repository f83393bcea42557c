/** A Vitest setup file. If a test or hook fails while members ran, its errors say how long everything was kept waiting. */
import { aroundAll, beforeEach, type RunnerTask, type RunnerTestSuite, TestRunner } from 'vitest';
import { type ReportedError, rewriteError } from './rewrite-error.js';
import { measureWaits, type Waits, withWaits } from './starvation.js';

function addNote(error: ReportedError, waits: Waits): void {
  if (waits.members.length > 0) rewriteError(error, (text) => withWaits(text, waits));
}

beforeEach(({ onTestFailed }) => {
  const waits = measureWaits();
  onTestFailed(({ task }) => {
    const measured = waits();
    for (const error of task.result?.errors ?? []) addNote(error, measured);
  });
});

function firstTest(task: RunnerTask): RunnerTask | undefined {
  return task.type === 'test' ? task : task.tasks.map(firstTest).find(Boolean);
}

/** Vitest has no callback for a failed `beforeAll` or `afterAll`, so this wraps them. */
function wrapHooks(suite: RunnerTestSuite): void {
  const hooks = TestRunner.getSuiteHooks(suite);
  for (const kind of ['beforeAll', 'afterAll'] as const)
    hooks[kind] = hooks[kind].map((hook) => {
      const wrapped: typeof hook = async (...parameters) => {
        const waits = measureWaits();
        try {
          return await hook(...parameters);
        } catch (error) {
          if (!(error instanceof Error)) throw error;
          addNote(error, waits());
          // The JSON report omits a suite's errors, so the first test that is now skipped carries this one.
          const test = kind === 'beforeAll' ? firstTest(suite) : undefined;
          const { name, message, stack = message } = error;
          if (test) test.result = { state: 'skip', errors: [{ name, message, stack }] };
          throw error;
        }
      };
      // Vitest keeps the timeout of a hook's cleanup in its properties.
      return Object.assign(wrapped, hook);
    });
  for (const task of suite.tasks) if (task.type === 'suite') wrapHooks(task);
}

// biome-ignore lint/correctness/noEmptyPattern: Vitest reads the fixtures that a hook needs from this pattern.
aroundAll((runFile, {}, file) => {
  wrapHooks(file);
  return runFile();
});
