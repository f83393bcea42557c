import { expect, test } from 'vitest';
import { compareCommands, missingRecording } from './commands/compare.js';
import { startQuorate } from './quorate-cluster.js';
import { withStore } from './store.js';

const missing = missingRecording();
if (missing !== undefined) console.warn(missing);

test.skipIf(missing !== undefined)('etcdctl prints the same as with etcd', async () => {
  const { transcript, differences } = await withStore(startQuorate(1), (ours) =>
    compareCommands('recorded', ours, { etcdctl: 'etcdctl', whole: false }),
  );
  expect(differences).toEqual([]);
  expect(transcript.length).toBeGreaterThan(90);
});
