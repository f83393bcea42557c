/**
 * Preload script (node --import) that blocks every thread of libuv's pool on SIGUSR2, as an unresponsive network file
 * system does. The threads wait to open the named pipe in this script's `pipe` parameter, until it has a writer.
 */
import { open } from 'node:fs/promises';

const pipe = new URL(import.meta.url).searchParams.get('pipe') ?? '';
const threads = Number(process.env.UV_THREADPOOL_SIZE ?? 4);

process.on('SIGUSR2', () => {
  for (let i = 0; i < threads; i++) void open(pipe, 'r').then((file) => file.close());
});
