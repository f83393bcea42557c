/**
 * Sends the same random KV, Lease and Watch requests to the pinned etcd and to Quorate, and compares every response and
 * event. Exits with 1 at the first undocumented difference. Without Go, it replays the recorded sessions.
 *
 * Usage: npm run verify -- etcd-fuzz [--requests 100000] [--seed N] [--session N] [--members 3] [--against etcd]
 */
import { parseArgs } from 'node:util';
import { canBuildEtcd } from '../../../support/etcd-programs.js';
import { startPinnedEtcd } from '../etcd-cluster.js';
import { startQuorate } from '../quorate-cluster.js';
import { withStore } from '../store.js';
import { type FuzzResult, fuzz, recordedRun } from './run.js';

const { values } = parseArgs({
  options: {
    requests: { type: 'string', default: '100000' },
    seed: { type: 'string', default: String(Math.floor(Math.random() * 1_000_000)) },
    session: { type: 'string' },
    members: { type: 'string', default: '3' },
    /** `etcd` compares against a second etcd, which reveals nondeterministic responses. */
    against: { type: 'string', default: 'quorate' },
  },
});

const members = Number(values.members);
const { problems, requests } = await (canBuildEtcd() ? besideEtcd() : besideRecording());
console.log(problems.join('\n') || `${requests} requests, no difference`);
process.exitCode = problems.length === 0 ? 0 : 1;

function besideEtcd(): Promise<FuzzResult> {
  console.log(`seed ${values.seed}`);
  const options = {
    requests: Number(values.requests),
    seed: Number(values.seed),
    session: values.session === undefined ? undefined : Number(values.session),
    print: console.log,
    shrinking: true,
  };
  const startOther = () => (values.against === 'etcd' ? startPinnedEtcd(1) : startQuorate(members));
  return withStore(startPinnedEtcd(1), (etcd) => withStore(startOther(), (other) => fuzz(etcd, other, options)));
}

function besideRecording(): Promise<FuzzResult> {
  console.log('NOT COMPARED WITH ETCD: Go is not installed, so only the recorded sessions are compared');
  return withStore(startQuorate(members), (ours) => fuzz('recorded', ours, recordedRun));
}
