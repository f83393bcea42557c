/** Runs a command in the terminal on behalf of a wrapper script. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { constants } from 'node:os';

/**
 * Returns the command's exit code. Keeps waiting after a signal, so that the prompt returns only after the command has
 * stopped its servers.
 */
export async function runInForeground([program, ...args]) {
  const child = spawn(program, args, { stdio: 'inherit' });
  // The terminal sends Ctrl-C to the child as well.
  process.removeAllListeners('SIGINT').on('SIGINT', () => {});
  process.removeAllListeners('SIGTERM').on('SIGTERM', () => child.kill());
  const [code, signal] = await once(child, 'exit');
  return code ?? 128 + constants.signals[signal];
}
