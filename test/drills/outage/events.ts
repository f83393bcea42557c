/** What happens to Quorate. Before each event, n1 is the leader. Programs that know only one member use n3. */
import { rm } from 'node:fs/promises';
import path from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { assert } from '../../../src/base/assert.js';
import { limits } from '../../../src/base/limits.js';
import { httpGet } from '../../support/http-get.js';
import { names, type OutageCluster } from './cluster.js';

export interface Scene {
  readonly cluster: OutageCluster;
  quorate(...args: string[]): Promise<string>;
  /**
   * Starts every consumer once more, and waits until each has sent some requests.
   * @param host `same` to start on the running consumer's host and cache; by default, on a new host without one
   */
  startConsumers(host?: 'same'): Promise<void>;
  stopStarted(): Promise<void>;
  /** Kills the instances, and starts others without waiting for their registration. */
  replaceInstances(...ids: string[]): Promise<void>;
  /** Returns the health of the instances of all consumers, as the quorum sees it. */
  healths(): Promise<string[]>;
  /** Waits for the end of the `overload` alarm, which members that restart on a busy host may raise. It extends leases. */
  untilCalm(): Promise<void>;
  /** Does not count the requests that start during `work`, of all consumers or of those whose names match. */
  uncounted(work: () => Promise<void>, consumers?: RegExp): Promise<void>;
}

export interface OutageEvent {
  /** True if no member is up for a while. */
  readonly isTotal?: boolean;
  /** True if consumers start while no member is up. */
  readonly startsAlone?: boolean;
  /** True if n3 serves nothing while consumers start. */
  readonly lacksN3?: boolean;
  /** The IDs of the first instances, by default "a" and "b". */
  readonly instances?: readonly string[];
  readonly hasChecks?: boolean;
  run(scene: Scene): Promise<void>;
}

/** Longer than an election and an agent's lease, and than every consumer's refresh interval. */
const faultMs = 18_000;
/** Members check their certificate files this often. */
const reloadMs = 11_000;
/** The longest time that a consumer other than Nacos' keeps a list, with a margin. */
const refreshMs = 7_000;
const nacosRefreshMs = limits.nacosListPollMs + 2_000;
const leaseMs = 10_000;
const dayMs = 86_400_000;

/** Keeps the fault in place for its minimum time, and starts consumers meanwhile. */
async function endure(scene: Scene, host?: 'same'): Promise<void> {
  await Promise.all([scene.startConsumers(host), pause(faultMs)]);
}

async function restartInTurn({ cluster }: Scene): Promise<void> {
  for (const name of names) {
    await cluster.stop('SIGTERM', name);
    await cluster.boot(name);
  }
}

async function saveBackup(scene: Scene): Promise<void> {
  await rm(path.join(scene.cluster.directory, 'backup.snapshot'), { force: true });
  await scene.quorate('backup', 'save', 'backup.snapshot');
}

async function restore(scene: Scene): Promise<void> {
  const { cluster } = scene;
  await cluster.stop('SIGKILL', ...names);
  await cluster.removeData();
  await scene.quorate('backup', 'restore', 'backup.snapshot');
  await cluster.boot(...names);
}

/** Three instances replace four, and the cluster misses it. Requests count again once the old leases have expired. */
function missedDeployment(
  before: (scene: Scene) => Promise<unknown>,
  after: (scene: Scene) => Promise<void>,
): OutageEvent {
  return {
    instances: ['a', 'b', 'c', 'd'],
    async run(scene) {
      await scene.uncounted(async () => {
        await before(scene);
        await scene.replaceInstances('x', 'y', 'z');
        await after(scene);
        await scene.untilCalm();
        await pause(leaseMs + refreshMs);
      });
      await Promise.all([
        scene.startConsumers(),
        scene.uncounted(() => pause(nacosRefreshMs - refreshMs), /Nacos, running/),
      ]);
    },
  };
}

export const events: Readonly<Record<string, OutageEvent>> = {
  'no quorum': {
    async run(scene) {
      await scene.cluster.stop('SIGKILL', 'n1', 'n2');
      await endure(scene);
      await scene.cluster.boot('n1', 'n2');
    },
  },
  'no member': {
    isTotal: true,
    startsAlone: true,
    async run(scene) {
      await scene.cluster.stop('SIGKILL', ...names);
      await endure(scene, 'same');
      // Two agents of one host would compete for its lease.
      await scene.stopStarted();
      await scene.cluster.boot(...names);
    },
  },
  'half partition': {
    async run(scene) {
      scene.cluster.cut(['n1'], ['n3']);
      await endure(scene);
      scene.cluster.heal();
    },
  },
  /** The consumers and the instances are in n3's zone, so the majority lets the instances' leases expire. */
  'cut zone': {
    async run(scene) {
      scene.cluster.cut(['n1', 'n2'], ['n3', 'programs']);
      await endure(scene);
      scene.cluster.heal();
    },
  },
  'wrong clock': {
    async run(scene) {
      await scene.cluster.setClockAhead('n1', 100 * dayMs);
      await endure(scene);
      await scene.cluster.setClockAhead('n1', 0);
    },
  },
  /** Open connections outlive a certificate, so the members restart afterward. */
  'CA rotation': {
    async run(scene) {
      const { cluster } = scene;
      await scene.quorate('certs', 'rotate-ca');
      await cluster.issueCertificates();
      await Promise.all([scene.startConsumers(), pause(reloadMs)]);
      await scene.quorate('certs', 'rotate-ca', '--finish');
      await cluster.issueCertificates();
      await restartInTurn(scene);
    },
  },
  restore: {
    isTotal: true,
    async run(scene) {
      await saveBackup(scene);
      await restore(scene);
      await scene.startConsumers();
    },
  },
  'old backup': missedDeployment(saveBackup, restore),
  'missed deployment': missedDeployment(
    ({ cluster }) => cluster.stop('SIGKILL', 'n1', 'n2'),
    ({ cluster }) => pause(2_000).then(() => cluster.boot('n1', 'n2')),
  ),
  'lost disk': {
    lacksN3: true,
    async run(scene) {
      const { cluster } = scene;
      await cluster.stop('SIGKILL', 'n3');
      await cluster.removeData('n3');
      cluster.cut(['n3'], ['n1', 'n2']);
      await cluster.bootAlone('n3');
      await endure(scene);
      const stale = httpGet(`http://${cluster.member('n3').client}/v1/catalog/services?stale`);
      assert(await stale.then(() => false, Boolean), 'the empty member fails a stale read');
      cluster.heal();
    },
  },
  'cut-off restart': {
    isTotal: true,
    async run(scene) {
      await scene.cluster.stop('SIGKILL', ...names);
      await scene.cluster.bootAlone('n3');
      // A member that has just started looks for its cluster for this long.
      await pause(limits.staleAfterStartMs + 1_000);
      await scene.startConsumers();
      await scene.cluster.boot('n1', 'n2');
    },
  },
  /** Consumers without panic mode may fetch a list in the moment between n3's catching up and the probes' results. */
  'failed checks': {
    hasChecks: true,
    async run(scene) {
      const { cluster } = scene;
      cluster.cut(['n1', 'n2'], ['n3', 'programs']);
      await endure(scene);
      await scene.uncounted(async () => {
        cluster.heal();
        await cluster.untilReady();
        await pause(2_000);
        assert(!(await scene.healths()).includes('FAILING'), 'the instances are probed as soon as the partition heals');
        await pause(refreshMs);
      }, /DNS|Consul|Eureka/);
    },
  },
  'rolling restart': {
    async run(scene) {
      await Promise.all([restartInTurn(scene), scene.startConsumers()]);
    },
  },
};
