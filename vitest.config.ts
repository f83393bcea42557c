import { configDefaults, defineConfig } from 'vitest/config';

/** Files that run only in `npm run test:all`, because they are slow or need a program other than Node.js. */
const long = [
  'test/e2e/!(failover).test.ts',
  'test/{demo,sim}/*.test.ts',
  'test/console/{broken-demo,browser,compare,documents,editor,keys-and-access,live,login,released,services,usage,views,webhooks}.test.ts',
  'test/cli/{agent/agent,examples}.test.ts',
  'test/client/grpc/channel.test.ts',
  'test/examples/python.test.ts',
  'test/fuzz/apply.test.ts',
  'test/protocols/consul/{example,clients/python-consul}.test.ts',
  'test/protocols/dns/dig.test.ts',
  'test/protocols/etcd/{client-etcd3,commands,contract,fuzz}.test.ts',
  'test/protocols/nacos/naming/canary.test.ts',
  'test/protocols/nacos/clients/node.test.ts',
  'test/protocols/prometheus/prometheus-server.test.ts',
  'test/protocols/xds/{bootstrap,node-client}.test.ts',
  'test/server/config/canaries.test.ts',
  'test/server/grpcurl.test.ts',
];

/**
 * Also only in `npm run test:all`. These files measure memory, mock modules or need spare CPU time, so they run last,
 * each in its own process.
 */
const longAlone = [
  'test/e2e/{overload,pause}.test.ts',
  'test/docs/examples.test.ts',
  'test/protocols/etcd/membership.test.ts',
];

/** Like `longAlone`, but too slow for `.ci/run`. `npm run verify -- slow` runs only these. */
const slow = [
  'test/e2e/{catch-up,lost-data,platforms,slow-disks,tls}.test.ts',
  'test/core/machine/footprint.test.ts',
  'test/demo/demo.test.ts',
];

/** Files that fake timers, mock a module or count open sockets, so each needs its own process. */
const alone = [
  'test/base/{throttled-log,host-lookup,platform,timers}.test.ts',
  'test/client/{client,long-timeouts}.test.ts',
  'test/protocols/etcd/watch-leader.test.ts',
  'test/protocols/quorate/{keep-alive,mass-start,watch-*}.test.ts',
  'test/protocols/zookeeper/loading.test.ts',
  'test/replica/transport/{grpc,commit-notices}.test.ts',
  'test/server/grpc/watch-progress.test.ts',
  'test/server/registry/checks/hanging-lookups.test.ts',
  'test/server/usage/backpressure.test.ts',
  'test/storage/leveldb-files/sync-marker.test.ts',
];

/**
 * Files that start processes. They get separate workers that stay small, because spawning from a large process is
 * slower.
 */
const processes = [
  'test/{cli,console,docs,e2e}/**/*.test.ts',
  'test/protocols/consul/{compare-run,clients/*}.test.ts',
  'test/protocols/etcd/{auth-scenarios,gateway,invalid-requests}.test.ts',
];

const project = (name: string, include: string[], exclude: string[], options = {}) =>
  ({
    extends: true,
    test: { name, include, exclude: [...configDefaults.exclude, ...exclude], ...options },
  }) as const;

export default defineConfig({
  test: {
    globalSetup: 'test/support/build.ts',
    // Tuned for two cores: tests spend a third of their time waiting.
    maxWorkers: 3,
    // The timeouts only catch hangs. They are generous because a busy host is many times slower.
    testTimeout: 120_000,
    hookTimeout: 120_000,
    // Reloading all modules for each file would take as long as most tests.
    isolate: false,
    // Code that runs only in child processes, such as real members, is not counted.
    coverage: {
      include: ['src/**/*.ts'],
      exclude: ['src/wire/proto/gen', 'src/console'],
      reporter: ['text-summary', 'html', 'lcovonly'],
    },
    projects: [
      project('quick-alone', alone, [], { isolate: true }),
      project('quick-processes', processes, [...long, ...longAlone, ...slow]),
      project('quick-shared', ['test/**/*.test.ts'], [...alone, ...processes, ...long, ...longAlone, ...slow]),
      project('long', long, [...longAlone, ...slow]),
      project('long-alone', longAlone, [], { isolate: true, sequence: { groupOrder: 1 } }),
      project('slow', slow, [], { isolate: true, sequence: { groupOrder: 2 } }),
    ],
  },
});
