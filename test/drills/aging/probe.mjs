/**
 * Preload script (node --import). On SIGUSR2, it collects garbage and writes the live bytes of its process to
 * `QUORATE_PROBE_DIR/PID`. If `PID.request` is in that directory, it first writes a heap snapshot to the path in that file.
 */
import { existsSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { setImmediate } from 'node:timers/promises';
import { setFlagsFromString, writeHeapSnapshot } from 'node:v8';
import { runInNewContext } from 'node:vm';

setFlagsFromString('--expose-gc');
const collect = runInNewContext('gc');

process.on('SIGUSR2', async () => {
  // Buffers are freed in the background. A collection first waits for the previous one's.
  for (let round = 0; round < 2; round++) {
    await setImmediate();
    collect();
  }
  const { heapUsed, arrayBuffers } = process.memoryUsage();
  const file = path.join(process.env.QUORATE_PROBE_DIR, String(process.pid));
  if (existsSync(`${file}.request`)) writeHeapSnapshot(readFileSync(`${file}.request`, 'utf8'));
  writeFileSync(`${file}.new`, String(heapUsed + arrayBuffers));
  renameSync(`${file}.new`, file);
});
