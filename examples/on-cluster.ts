/** Runs a program that was written for etcd on a cluster of three, and leaves nothing behind. */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { startPinnedEtcd } from '../test/protocols/etcd/etcd-cluster.js';
import { startQuorate } from '../test/protocols/etcd/quorate-cluster.js';
import { type Store, withStore } from '../test/protocols/etcd/store.js';

export interface Application {
  /** Resolves when it serves. @param directory for its files */
  start(store: Store, directory: string): Promise<void>;
  /** Also after a start that failed. */
  stop(): Promise<void>;
}

const stores = {
  quorate: () => startQuorate(3, 'etcd: { progress: 5s }'),
  etcd: () => startPinnedEtcd(3, ['--watch-progress-notify-interval', '5s']),
};

/**
 * Starts both, and stops them when `use` is done or at Ctrl-C. With `--etcd` among the arguments the store is etcd.
 * @param use gets a promise for Ctrl-C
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
      console.log(`${store.name} is at ${store.endpoints.join(',')}`);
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
