import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { until } from './until.js';

/** Several times the maximum delay before the store updates its `synced` file. */
const quietMs = 200;

/** Waits until an idle store has updated its `synced` file. After that, the store detects a truncated log. */
export async function waitForSyncMarker(directory: string): Promise<void> {
  const read = () => readFile(path.join(directory, 'synced'), 'base64');
  await until('the synced file stops changing', async () => {
    const before = await read();
    await delay(quietMs);
    return (await read()) === before;
  });
}
