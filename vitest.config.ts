import { configDefaults, defineConfig } from 'vitest/config';

/** Files that stop the clock, replace a module, measure memory or count open sockets, for which nothing of another file may still run. */
const alone = [
  'test/docs/examples.test.ts',
  'test/protocols/quorate/watch-*.test.ts',
  'test/protocols/etcd/watch-leader.test.ts',
  'test/protocols/zookeeper/loading.test.ts',
  'test/base/{complaints,host-lookup,timers}.test.ts',
  'test/health/hanging-lookups.test.ts',
  'test/client/{client,long-timeouts}.test.ts',
  'test/storage/files/sync-note.test.ts',
  'test/transport/{grpc,commit-notices}.test.ts',
];

/** Files that start real processes. Their workers stay small: to start a process takes the longer, the more memory its parent has. */
const processes = ['test/{cli,console,consul,demo,docs,e2e,etcd}/**/*.test.ts'];

/** `npm run test:all`: with these CI would take more than 15 minutes. */
const slow = [
  'test/e2e/{overload,pause,slow-disks}.test.ts',
  'test/etcd/membership.test.ts',
  'test/machine/footprint.test.ts',
];

export default defineConfig({
  test: {
    globalSetup: 'test/support/build.ts',
    // On two processors: tests wait a third of their time.
    maxWorkers: 3,
    // Only for what hangs: on a busy machine everything takes many times as long.
    testTimeout: 120_000,
    hookTimeout: 120_000,
    // To load the program again for each file would take as long as most tests.
    isolate: false,
    projects: [
      { extends: true, test: { name: 'alone', include: alone, isolate: true } },
      { extends: true, test: { name: 'slow', include: slow, isolate: true } },
      {
        extends: true,
        test: { name: 'processes', include: processes, exclude: [...configDefaults.exclude, ...alone, ...slow] },
      },
      {
        extends: true,
        test: {
          name: 'together',
          include: ['test/**/*.test.ts'],
          exclude: [...configDefaults.exclude, ...alone, ...processes, ...slow],
        },
      },
    ],
  },
});
