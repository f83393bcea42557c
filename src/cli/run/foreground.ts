/** A program that has the terminal while the command waits for it: an editor, or that of `config env`. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { isatty } from 'node:tty';
import { cannotStart, shellExitCode } from './program.js';
import { Signals } from './signals.js';

/** A terminal sends these to the program as well, and a second Ctrl-C means "at once" to many. */
const ofTerminal: readonly NodeJS.Signals[] = ['SIGINT', 'SIGQUIT', 'SIGWINCH'];

/** Gives its exit code. */
export async function runInForeground(file: string, words: readonly string[], env: NodeJS.ProcessEnv): Promise<number> {
  let signals: Signals | undefined;
  try {
    const child = spawn(file, words, { stdio: 'inherit', env });
    // In a container, `docker kill` reaches process 1 alone, terminal or not.
    const sharesSignals = process.pid !== 1 && [0, 1, 2].some(isatty);
    signals = new Signals((signal) => {
      if (!sharesSignals || !ofTerminal.includes(signal)) child.kill(signal);
    });
    signals.handOver();
    await once(child, 'exit');
    return shellExitCode(child.exitCode, child.signalCode);
  } catch (error) {
    throw cannotStart(file, error as Error);
  } finally {
    signals?.close();
  }
}
