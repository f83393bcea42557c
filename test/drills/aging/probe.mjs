/**
 * Preload script (node --import). On SIGUSR2, it collects garbage and writes the live bytes of its process to
 * `QUORATE_PROBE_DIR/PID`. With QUORATE_PROBE_SNAPSHOTS, it also writes a heap snapshot into that directory.
 */
import { renameSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { setImmediate } from 'node:timers/promises';
import { setFlagsFromString, writeHeapSnapshot } from 'node:v8';
import { runInNewContext } from 'node:vm';

setFlagsFromString('--expose-gc');
const collect = runInNewContext('gc');
const { QUORATE_PROBE_DIR: directory, QUORATE_PROBE_SNAPSHOTS: snapshots } = process.env;
let count = 0;

process.on('SIGUSR2', async () => {
  // Buffers are freed in the background. A collection first waits for the previous one's.
  for (let round = 0; round < 2; round++) {
    await setImmediate();
    collect();
  }
  const { heapUsed, arrayBuffers } = process.memoryUsage();
  if (snapshots) writeHeapSnapshot(path.join(snapshots, `${process.pid}-${++count}.heapsnapshot`));
  const file = path.join(directory, String(process.pid));
  writeFileSync(`${file}.new`, String(heapUsed + arrayBuffers));
  renameSync(`${file}.new`, file);
});
