/** Finds the process that listens on a port, using /proc (Linux only). */
import { readdirSync, readFileSync, readlinkSync } from 'node:fs';

/** The LISTEN state in /proc/net/tcp. */
const listening = '0A';

/** Returns the pid among `pids` that listens on this port of 127.0.0.1, or undefined if none does. */
export function listenerOn(port: number, pids: readonly number[]): number | undefined {
  const address = `0100007F:${port.toString(16).toUpperCase().padStart(4, '0')}`;
  const sockets = readFileSync('/proc/net/tcp', 'latin1')
    .split('\n')
    .map((line) => line.trim().split(/\s+/))
    .filter(([, local, , state]) => local === address && state === listening)
    .map((fields) => `socket:[${fields[9]}]`);
  return pids.find((pid) => openFiles(pid).some((file) => sockets.includes(file)));
}

function openFiles(pid: number): string[] {
  const folder = `/proc/${pid}/fd`;
  return readdirSync(folder).map((name) => {
    try {
      return readlinkSync(`${folder}/${name}`);
    } catch {
      // The file descriptor has been closed in the meantime.
      return '';
    }
  });
}
