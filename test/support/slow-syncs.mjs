/**
 * Preload script (node --import) that simulates a slow disk. Each synced write is delayed by the number of milliseconds
 * currently in the file named by QUORATE_SYNC_MS.
 */
import { readFileSync } from 'node:fs';
import { setTimeout as pause } from 'node:timers/promises';
import { AbstractChainedBatch } from 'abstract-level';

const file = process.env.QUORATE_SYNC_MS ?? '';
const { write } = AbstractChainedBatch.prototype;

AbstractChainedBatch.prototype.write = async function slowWrite(options) {
  if (options?.sync) await pause(Number(readFileSync(file, 'utf8')));
  return write.call(this, options);
};
