/** Re-executes this program in its own network, mount and PID namespaces. */
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';

/**
 * However the program ends, the kernel then kills every process that it started and removes the hosts' network
 * namespaces, which are mounted in a private /run/netns.
 */
const unshare = [
  ...['--net', '--mount-proc', '--pid', '--fork', '--kill-child'],
  ...['sh', '-ec', 'mkdir -p /run/netns; mount -t tmpfs netns /run/netns; ip link set lo up; exec "$@"', 'sh'],
];

export const isIsolated = process.env.QUORATE_COMPARE_ISOLATED === '1';

export function canIsolate(): boolean {
  return spawnSync('unshare', [...unshare, 'ip', 'netns', 'add', 'probe']).status === 0;
}

/** Returns the program's exit code. */
export async function rerunIsolated(): Promise<number> {
  const directory = await mkdtemp(path.join(tmpdir(), 'quorate-compare-'));
  const child = spawn('unshare', [...unshare, process.execPath, ...process.execArgv, ...process.argv.slice(1)], {
    stdio: 'inherit',
    env: { ...process.env, QUORATE_COMPARE_ISOLATED: '1', TMPDIR: directory },
  });
  // The first process of a PID namespace ignores these signals.
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.once(signal, () => child.kill('SIGKILL'));
  try {
    await once(child, 'exit');
    return child.exitCode ?? 1;
  } finally {
    await rm(directory, { recursive: true, force: true, maxRetries: 5 });
  }
}
