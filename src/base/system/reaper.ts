/**
 * The program that cleans up after its parent. Each line of standard input lists the parent's current processes and
 * directories. The operating system closes that pipe however the parent exits.
 */
import { rm } from 'node:fs/promises';
import { createInterface } from 'node:readline';
import type { Leftover } from './leftovers.js';

// A test runner may signal every process in its tree. This one has to be the last to exit.
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => {});

let leftovers: Leftover[] = [];
for await (const line of createInterface(process.stdin)) {
  try {
    leftovers = JSON.parse(line);
  } catch {
    // The parent was killed in the middle of a line.
  }
}
for (const pid of leftovers.filter((each) => typeof each === 'number')) {
  try {
    process.kill(pid, 'SIGKILL');
  } catch {
    // The process has already exited.
  }
}
const directories = leftovers.filter((each) => typeof each === 'string');
// Retries, because a dying process may still create a file or hold one open.
await Promise.allSettled(directories.map((each) => rm(each, { recursive: true, force: true, maxRetries: 10 })));
