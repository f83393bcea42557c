/**
 * `npm run verify -- etcd-record`: sends the tests' requests to the pinned etcd and writes its responses to
 * test/protocols/etcd/recorded.
 */
import { buildEtcdctl } from '../../support/etcd-programs.js';
import { compareCommands, recordingOf } from './commands/compare.js';
import { missingEtcd, startPinnedEtcd } from './etcd-cluster.js';
import { fuzz, recordedRun } from './fuzz/run.js';
import { gatewayResponses } from './gateway-responses.js';
import { invalidRequestResponses } from './invalid-requests.js';
import { startQuorate } from './quorate-cluster.js';
import { record } from './recorded.js';
import { type Store, withStore } from './store.js';

record('gateway', await withStore(startPinnedEtcd(1), gatewayResponses));
record('refusals', await withStore(startPinnedEtcd(1), invalidRequestResponses));
await besideOurs(async (etcd, ours) => (await fuzz(etcd, ours, { ...recordedRun, recording: true })).problems);
// Output differs between etcdctl versions, and the tests use the installed one.
for (const etcdctl of [buildEtcdctl(), ...(missingEtcd() ? [] : ['etcdctl'])])
  await besideOurs(async (etcd, ours) => {
    const { transcript, differences } = await compareCommands(etcd, ours, { etcdctl, whole: false });
    record(recordingOf(etcdctl), transcript);
    return differences;
  });

async function besideOurs(compare: (etcd: Store, ours: Store) => Promise<readonly string[]>): Promise<void> {
  const problems = await withStore(startPinnedEtcd(1), (etcd) =>
    withStore(startQuorate(1), (ours) => compare(etcd, ours)),
  );
  for (const problem of problems) console.log(problem);
  if (problems.length > 0) process.exitCode = 1;
}
