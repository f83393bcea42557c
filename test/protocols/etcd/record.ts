/**
 * `npm run verify -- etcd-record`: sends the tests' requests to the pinned etcd and writes its responses to
 * test/protocols/etcd/recorded. With --check, it writes nothing, and fails if a recording is out of date.
 */
import { parseArgs } from 'node:util';
import { buildEtcdctl } from '../../support/etcd-programs.js';
import { compareCommands, recordingOf } from './commands/compare.js';
import { missingEtcd, startPinnedEtcd } from './etcd-cluster.js';
import { fuzz, recordedRun } from './fuzz/run.js';
import { gatewayResponses } from './gateway-responses.js';
import { invalidRequestResponses } from './invalid-requests.js';
import { startQuorate } from './quorate-cluster.js';
import { isRecorded, recorded, type Transcript, record as write } from './recorded.js';
import { allFinished, type Store, withStore } from './store.js';

const { values } = parseArgs({ options: { check: { type: 'boolean' } } });
const record = values.check ? check : write;
const missing = missingEtcd();
if (missing) console.warn(missing);

record('gateway', await withStore(startPinnedEtcd(1), gatewayResponses));
record('refusals', await withStore(startPinnedEtcd(1), invalidRequestResponses));
await besideOurs(async (etcd, ours) => (await fuzz(etcd, ours, { ...recordedRun, record })).problems);
// Output differs between etcdctl versions, and the tests use the installed one.
await allFinished([buildEtcdctl(), ...(missing ? [] : ['etcdctl'])].map(recordCommands));

function recordCommands(etcdctl: string): Promise<void> {
  return besideOurs(async (etcd, ours) => {
    const { transcript, differences } = await compareCommands(etcd, ours, { etcdctl, whole: false });
    record(recordingOf(etcdctl), transcript);
    return differences;
  });
}

function check(name: string, transcript: Transcript<unknown>): void {
  const saved = isRecorded(name) ? recorded(name) : [];
  for (let i = 0; i < Math.max(saved.length, transcript.length); i++) {
    const [before, now] = [saved[i], transcript[i]].map((line) => JSON.stringify(line, maskRemainingTtl));
    if (before === now) continue;
    console.log(`${name}: line ${i + 1} is out of date\n  recorded ${before}\n  received ${now}`);
    process.exitCode = 1;
    return;
  }
  console.log(`${name}: ${saved.length} responses are up to date`);
}

/** A live lease's remaining TTL depends on the speed of the run. */
function maskRemainingTtl(this: object, field: string, value: unknown): unknown {
  return field === 'TTL' && 'grantedTTL' in this && Number(value) > 0 ? 'positive' : value;
}

async function besideOurs(compare: (etcd: Store, ours: Store) => Promise<readonly string[]>): Promise<void> {
  const problems = await withStore(startPinnedEtcd(1), (etcd) =>
    withStore(startQuorate(1), (ours) => compare(etcd, ours)),
  );
  for (const problem of problems) console.log(problem);
  if (problems.length > 0) process.exitCode = 1;
}
