import path from 'node:path';
import { configDefaults, defineConfig, type TestUserConfig } from 'vitest/config';
import { compiledModules } from './test/support/compiled-modules.js';
import { SimulationsFirst } from './test/support/sequencer.js';
import { setAsideDownloadVariables } from './tools/download-variables.mjs';
import { noContext } from './tools/verify/no-context.js';

setAsideDownloadVariables();

// A file's suffix chooses how it runs (see docs/internals/testing.md).
const all = 'test/**/*.test.ts';
/** `npm test` leaves these out. They share the quick tests' projects, because a project's workers load all modules again. */
const medium = 'test/**/*.medium.test.ts';
const notMedium = 'test/**/!(*.medium).test.ts';
/** Slow, or in need of a program other than Node.js. */
const long = 'test/**/*.long.test.ts';
/** Fakes timers or measures its process, and so needs a process of its own. */
const isolated = 'test/**/*.isolated{,.medium}.test.ts';
const isolatedLong = 'test/**/*.isolated.long.test.ts';
/** Mocks a module. It has a process of its own too. */
const mocked = 'test/**/*.mocked{,.medium}.test.ts';
const mockedLong = 'test/**/*.mocked.long.test.ts';
/** Models and simulations have no deadlines, so the pipeline can run them at a low priority. */
const modelsNamed = (name: string) =>
  ['core', 'fuzz', 'sim', 'storage'].map((folder) => `test/${folder}/**/${name}.long.test.ts`);
const models = modelsNamed('*');
const modelTimeouts = { testTimeout: 900_000, hookTimeout: 900_000 };
/** A drill's programs lose their leases if other tests starve them, so drills run last and alone. */
const drills = ['test/drills/**/*.long.test.ts', 'test/clients/contract.long.test.ts'];

/** Watch mode and coverage follow the source files. */
const needsSources = !process.argv.includes('run') || process.argv.some((word) => word.startsWith('--coverage'));

/** `npm test` and `test:medium` pass a mode, because Vitest does not apply `--exclude` to projects. */
const leftOut = [
  ...(process.argv.includes('--mode=quick') ? [medium] : []),
  ...(process.argv.includes('--mode=medium') ? [notMedium] : []),
];

const project = (name: string, include: string[], exclude: string[], options: TestUserConfig = {}) =>
  ({
    extends: true,
    // Vitest can mock only the imports of modules that it has compiled itself.
    plugins: needsSources || name.endsWith('-mocked') ? [] : [compiledModules()],
    test: { name, include, exclude: [...configDefaults.exclude, ...exclude], ...options },
  }) as const;

export default defineConfig({
  test: {
    globalSetup: 'test/support/build.ts',
    setupFiles: [
      ...(process.env.QUORATE_CPU_FILE ? ['test/support/record-cpu-time.ts'] : []),
      'test/support/starvation-notes.ts',
      'test/support/warning-notes.ts',
    ],
    reporters: ['./test/support/failure-reporter.ts', ...(process.env.GITHUB_ACTIONS ? ['github-actions'] : [])],
    env: {
      ...noContext,
      // The tests start about a thousand members, and each would compile the same code. Node.js 20 ignores this.
      NODE_COMPILE_CACHE: path.resolve('node_modules/.cache/node'),
    },
    // Tuned for two cores: tests spend half of their time waiting.
    maxWorkers: 4,
    sequence: { sequencer: SimulationsFirst },
    // The timeouts only catch hangs. They are generous because a busy host is many times slower.
    testTimeout: 120_000,
    hookTimeout: 120_000,
    expect: { poll: { timeout: 60_000 } },
    // Reloading all modules for each file would take as long as most tests.
    isolate: false,
    server: { deps: { external: [/\/dist\/.+\.js$/] } },
    // Code that runs only in child processes, such as real members, is not counted.
    coverage: {
      include: ['src/**/*.ts'],
      exclude: ['src/wire/proto/gen', 'src/console'],
      reporter: ['text-summary', 'html', 'lcovonly'],
    },
    projects: [
      project('short', [all], [long, isolated, mocked, ...leftOut]),
      project('short-isolated', [isolated], leftOut, { isolate: true }),
      project('short-mocked', [mocked], leftOut, { isolate: true }),
      project('long', [long], [isolatedLong, mockedLong, ...models, ...drills]),
      project('long-isolated', [isolatedLong], models, { isolate: true }),
      project('long-mocked', [mockedLong], [], { isolate: true }),
      project('long-models', models, [isolatedLong, mockedLong], modelTimeouts),
      project('long-models-isolated', modelsNamed('*.isolated'), [], { ...modelTimeouts, isolate: true }),
      project('long-drills', drills, [], { maxWorkers: 1, sequence: { groupOrder: 1 } }),
    ],
  },
});
