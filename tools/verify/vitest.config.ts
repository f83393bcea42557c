/** Runs the `.verify.ts` files. A project is named after its directory by default, and a task selects it with `--project`. */
import { defineConfig, type TestProjectInlineConfiguration } from 'vitest/config';
import { BaseSequencer, type TestSpecification } from 'vitest/node';
import { setAsideDownloadVariables } from '../download-variables.mjs';
import { noContext } from './no-context.js';
import { ownNetwork } from './own-network.js';

setAsideDownloadVariables();

type Options = NonNullable<TestProjectInlineConfiguration['test']>;

/** Two workers run these files in this order. The first of each directory mostly waits, so the others run beside it. */
const order = [
  'deploy/slow-links',
  'consul/tools/patroni',
  'eureka/peer',
  ...['sdks', 'dubbo', 'spring'].map((name) => `nacos/clients/${name}`),
  // The remaining files measure time, so they come last.
  ...['kazoo', 'discovery', 'java', 'large-znodes', 'sasl', 'import', 'recovery'].map((name) => `zookeeper/${name}`),
];

class InOrder extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const rank = ({ moduleId }: TestSpecification) => {
      const at = order.findIndex((name) => moduleId.endsWith(`/${name}.verify.ts`));
      return at < 0 ? order.length : at;
    };
    return (await super.sort(files)).toSorted((a, b) => rank(a) - rank(b));
  }
}

/** The timeouts only catch hangs. More than two files at once could starve the members on two cores. */
function project(directory: string, options: Options = {}): TestProjectInlineConfiguration {
  const setupFiles = 'test/support/starvation-notes.ts';
  const defaults = { name: directory, include: [`${directory}/*.verify.ts`], maxWorkers: 2, setupFiles };
  return { test: { ...defaults, testTimeout: 900_000, hookTimeout: 900_000, ...options } };
}

const polling = (timeout: number, interval = 200) => ({ expect: { poll: { timeout, interval } } });
/** For files that use the helpers of the long tests beside them. */
const likeLongTests = { env: noContext, ...polling(60_000, 50) };
const oneAtATime = { maxWorkers: 1 };
/** Each test continues with the cluster that the previous one left. */
const inSteps = { bail: 1 };
const deployment = { ...inSteps, pool: ownNetwork };
const release = { ...oneAtATime, globalSetup: 'test/release/setup.ts' };
const chart = 'test/release/chart.verify.ts';

export default defineConfig({
  test: {
    reporters: 'verbose',
    sequence: { sequencer: InOrder },
    projects: [
      project('test/console', likeLongTests),
      project('test/deploy', deployment),
      project('test/deploy/manifests', { ...deployment, ...oneAtATime }),
      project('test/disk', oneAtATime),
      project('test/drills', {
        ...oneAtATime,
        include: ['test/drills/**/*.verify.ts'],
        exclude: ['test/drills/git', 'test/drills/servers'],
      }),
      project('test/drills/git', oneAtATime),
      project('test/drills/servers', { ...oneAtATime, testTimeout: 1_800_000 }),
      project('test/e2e', likeLongTests),
      project('test/identity', deployment),
      project('test/install', { globalSetup: 'test/install/setup.ts' }),
      project('test/kubernetes', { pool: ownNetwork, ...polling(90_000) }),
      project('test/member/backup'),
      project('test/programs/sync/programs'),
      project('test/protocols/apollo', { ...inSteps, ...polling(45_000) }),
      project('test/protocols/consul/tools'),
      // Debian installs servers in sbin, which is not on an ordinary user's PATH.
      project('test/protocols/dns/programs', { env: { PATH: `${process.env.PATH}:/usr/local/sbin:/usr/sbin` } }),
      project('test/protocols/eureka', { ...inSteps, ...polling(45_000) }),
      ...(['off', 'on'] as const).map((auth) =>
        project('test/protocols/nacos/clients', {
          name: `nacos-auth-${auth}`,
          provide: { auth },
          maxConcurrency: 10,
          // An HTTP client adds a document to its long poll only after the current poll ends, within 30 s.
          ...polling(45_000, 100),
        }),
      ),
      ...[false, true].map((secure) =>
        project('test/protocols/xds/clients', { name: secure ? 'xds-secure' : 'xds-open', provide: { secure } }),
      ),
      project('test/protocols/xds/envoy'),
      project('test/protocols/zookeeper'),
      // The chart needs a network of its own, whereas the release's other files need the registries.
      project('test/release', { ...release, exclude: [chart] }),
      project('test/release', { ...release, name: chart, include: [chart], pool: ownNetwork }),
    ],
  },
});
