/** A worker thread that verifies LevelDB's files and decodes records while the main thread builds the index. */
import { once } from 'node:events';
import { parentPort, workerData } from 'node:worker_threads';
import { present } from '../../base/assert.js';
import { errorMessage } from '../../base/thrown.js';
import { DirectFiles, type MergingReader } from './direct-reader.js';
import { pack, partsOf, sizeOf } from './packing.js';
import { AHEAD_BYTES, type ConsumedBytes, type WorkerFailure, type WorkerTask, type WorkerVerdict } from './reading.js';
import { UnreadableFile } from './unreadable.js';
import { verifyFiles } from './verify.js';

const port = present(parentPort, 'this module must run in a worker thread');
let ahead = 0;

// The bundle's chunks are scripts, which cannot use top-level await.
open(workerData as WorkerTask)
  .then((records) => records && read(records))
  .catch((error: unknown) => port.postMessage(failureOf(error)));

async function open({ directory, share, range }: WorkerTask): Promise<MergingReader | undefined> {
  const live = await verifyFiles(directory, share);
  const [from, to] = range?.map((key) => Buffer.from(key)) ?? [];
  const files = from && to && (await DirectFiles.open(live, from, to));
  const verdict: WorkerVerdict = { readable: range ? files !== undefined : live.plain };
  port.postMessage(verdict);
  return from && to && files?.scan(from, to);
}

async function read(records: MergingReader): Promise<void> {
  port.on('message', (taken: ConsumedBytes) => {
    ahead -= taken;
  });
  for (;;) {
    const found = await records.next();
    const page = pack(found);
    ahead += sizeOf(page);
    port.postMessage(
      page,
      partsOf(page).map(({ buffer }) => buffer as ArrayBuffer),
    );
    if (found.length === 0) return;
    while (ahead >= AHEAD_BYTES) await once(port, 'message');
  }
}

function failureOf(error: unknown): WorkerFailure {
  const code = error instanceof Error && 'code' in error && typeof error.code === 'string' ? error.code : undefined;
  return {
    failed: errorMessage(error),
    unreadable: error instanceof UnreadableFile,
    code,
  };
}
