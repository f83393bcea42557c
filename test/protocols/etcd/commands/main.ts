/**
 * Runs the full etcdctl script against the pinned etcd and against Quorate, with three members each, and exits with 1
 * if any output differs. Without Go, it runs the short script with the installed etcdctl against recorded etcd output,
 * and exits with 2 if there is no matching recording.
 *
 * Usage: npm run verify -- etcd-compare [--members 3] [--against etcd] [--short]
 */
import { parseArgs } from 'node:util';
import { buildEtcdctl, canBuildEtcd } from '../../../support/etcd-programs.js';
import { startPinnedEtcd } from '../etcd-cluster.js';
import { startQuorate } from '../quorate-cluster.js';
import { allFinished, withStore } from '../store.js';
import { compareCommands, missingRecording, type ScriptComparison } from './compare.js';

const { values } = parseArgs({
  options: {
    members: { type: 'string', default: '3' },
    /** `etcd` compares against a second etcd, which reveals nondeterministic output. */
    against: { type: 'string', default: 'quorate' },
    short: { type: 'boolean', default: false },
  },
});

const isLive = canBuildEtcd();
const missing = isLive ? undefined : missingRecording();
if (missing === undefined) {
  const { transcript, differences } = await (isLive ? besideEtcd(Number(values.members)) : besideRecording());
  console.log(`${transcript.length} commands, ${differences.length} with different output`);
  process.exitCode = differences.length === 0 ? 0 : 1;
} else {
  console.error(missing);
  process.exitCode = 2;
}

async function besideEtcd(members: number): Promise<ScriptComparison> {
  const options = { etcdctl: buildEtcdctl(), whole: !values.short, print: console.log };
  const startOther = values.against === 'etcd' ? startPinnedEtcd : startQuorate;
  const compare = (script: string) =>
    withStore(startPinnedEtcd(members), (etcd) =>
      withStore(startOther(members), (other) => compareCommands(etcd, other, { ...options, script })),
    );
  const results = await allFinished((values.short ? ['script.txt'] : ['check-perf.txt', 'script.txt']).map(compare));
  return {
    transcript: results.flatMap(({ transcript }) => transcript),
    differences: results.flatMap(({ differences }) => differences),
  };
}

function besideRecording(): Promise<ScriptComparison> {
  console.log('NOT COMPARED WITH ETCD: Go is not installed, so only the recorded commands are compared');
  const options = { etcdctl: 'etcdctl', whole: false, print: console.log };
  return withStore(startQuorate(1), (ours) => compareCommands('recorded', ours, options));
}
