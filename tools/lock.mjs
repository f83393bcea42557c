/**
 * Makes the heavy jobs on a host wait for each other, because on an overloaded host neither a pass nor a timeout means
 * anything. The lock is a listening socket on loopback: every checkout and user sees it, and the system releases it when
 * its holder dies. This module needs no installed packages.
 */
import { once } from 'node:events';
import { connect, createServer } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';

/** Below the ephemeral ports, and below those of src/testing/ports.ts. */
const defaultPort = 11_873;
const greeting = 'quorate job: ';
const greetingMs = 5_000;

/**
 * Waits until no other heavy job runs, and holds the lock until this process exits. Child processes inherit the lock.
 * @param job the description that waiting jobs print
 */
export async function takeLock(job) {
  if (process.env.QUORATE_LOCK_HELD) return;
  const port = Number(process.env.QUORATE_LOCK_PORT || defaultPort);
  let reported;
  const report = (holder) => {
    if (holder !== reported) console.error(`waiting for ${holder}`);
    reported = holder;
  };
  while (!(await listen(port, `${job} (pid ${process.pid}, in ${process.cwd()})`))) await released(port, report);
  process.env.QUORATE_LOCK_HELD = '1';
}

/** Returns false if the port is in use. */
async function listen(port, holder) {
  const server = createServer((waiter) => {
    // A waiter that gives up may reset its connection.
    waiter.on('error', () => {});
    waiter.unref().resume().write(`${greeting}${holder}`);
  });
  try {
    await once(server.listen(port, '127.0.0.1').unref(), 'listening');
    return true;
  } catch (error) {
    if (error.code === 'EADDRINUSE') return false;
    throw error;
  }
}

/** Resolves when the holder's end of a connection closes. */
async function released(port, report) {
  const stranger = `the program that uses port ${port}; if it is not a suspended job, set QUORATE_LOCK_PORT to a free port`;
  const silence = setTimeout(report, greetingMs, stranger);
  const socket = connect(port, '127.0.0.1').setEncoding('utf8');
  socket.once('data', (text) => {
    clearTimeout(silence);
    report(text.startsWith(greeting) ? text.slice(greeting.length).replace(/\p{Cc}/gu, '?') : stranger);
  });
  await new Promise((resolve) => socket.on('error', () => {}).once('close', resolve));
  clearTimeout(silence);
  // Another program on the port may close every connection at once.
  await sleep(100);
}
