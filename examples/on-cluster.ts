/** Runs a program that was written for etcd on a temporary three-member cluster. */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { startPinnedEtcd } from '../test/protocols/etcd/etcd-cluster.js';
import { startQuorate } from '../test/protocols/etcd/quorate-cluster.js';
import { type Store, withStore } from '../test/protocols/etcd/store.js';

export interface Application {
  /**
   * Resolves when the application is serving.
   * @param directory a temporary directory for its files
   */
  start(store: Store, directory: string): Promise<void>;
  /** Also called after a failed start. */
  stop(): Promise<void>;
}

const stores = {
  quorate: () => startQuorate(3, 'etcd: { progress: 5s }'),
  etcd: () => startPinnedEtcd(3, ['--watch-progress-notify-interval', '5s']),
};

/**
 * Starts the store and the application, and stops both when `use` resolves or on Ctrl-C. With the `--etcd` argument,
 * the store is etcd.
 * @param use receives the store and a promise that resolves on Ctrl-C
 */
export async function onCluster(
  application: Application,
  use: (store: Store, interrupted: Promise<unknown>) => Promise<unknown>,
): Promise<never> {
  const interrupted = new Promise((resolve) => {
    for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, resolve);
  });
  const directory = await mkdtemp(path.join(tmpdir(), 'quorate-example-'));
  try {
    await withStore(stores[process.argv.includes('--etcd') ? 'etcd' : 'quorate'](), async (store) => {
      console.log(`${store.name} is listening on ${store.endpoints.join(',')}`);
      const used = application.start(store, directory).then(() => use(store, interrupted));
      try {
        await Promise.race([used, interrupted]);
      } finally {
        await application.stop();
      }
    });
  } catch (error) {
    console.error(`error: ${error instanceof Error ? error.message : error}`);
    process.exitCode = 1;
  }
  await rm(directory, { recursive: true, force: true });
  process.exit();
}
