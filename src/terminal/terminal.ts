/** A command's interface to its process: I/O, environment and signals. Tests supply a fake. */
import { readFileSync } from 'node:fs';
import { userInfo } from 'node:os';
import path from 'node:path';
import { packageFile } from '../base/package.js';
import { treatStandardStreamsAsLog } from '../base/system/log-output.js';
import { onFirstTerminationSignal } from '../base/system/termination-signals.js';
import { shellWord } from '../base/text/shell-word.js';

export interface Terminal {
  /**
   * Writes to standard output. Commands get a terminal that escapes control characters in strings: see printable.ts.
   */
  write(text: string | Uint8Array): void;
  /** Writes one line to standard error. */
  writeError(line: string): void;
  /** True if standard output is a terminal. */
  readonly interactive: boolean;
  /** True if standard error is not a terminal, so that `ask` cannot prompt. */
  readonly errorsRedirected?: boolean;
  readonly colours: boolean;
  /** True if the terminal supports cursor movement. */
  readonly drawable: boolean;
  size(): { readonly columns: number; readonly rows: number };
  /** Calls the listener when the terminal is resized. Returns a function that unsubscribes. */
  onResize(listener: () => void): () => void;
  readonly environment: Readonly<Record<string, string | undefined>>;
  /** The operating system user name, which is the default for `--author`. */
  user(): string;
  /** Prompts for one line. Returns undefined if there is no terminal. Ctrl-C exits the command. */
  ask(question: string, echo: 'shown' | 'hidden'): Promise<string | undefined>;
  readInput(): Promise<Uint8Array>;
  /** Streams standard input. */
  openInput(): AsyncIterable<Uint8Array>;
  readFile(file: string): Uint8Array;
  /**
   * Returns a signal that aborts on the next SIGINT or SIGTERM, or when the terminal closes.
   * @param onSentHangup handles a SIGHUP that was sent explicitly; by default, that also aborts the signal
   */
  interrupted(onSentHangup?: () => void): AbortSignal;
  /** By default, a command exits with 0 once nobody reads its output. Call this if the exit code is its real result. */
  outliveOutput?(): void;
  /** Declares that stdout and stderr are only a log, so the command keeps working if they cannot be written. */
  treatOutputAsLog?(): void;
}

/** Prints a suggested next step, but only in a terminal. */
export function hint(terminal: Terminal, text: string): void {
  if (terminal.interactive) terminal.writeError(`hint: ${withCommandPath(terminal, text)}`);
}

/**
 * Under npm, `quorate` may not be on the PATH. Spells out its path in commands that are quoted, indented or follow a
 * colon. npx is no alternative, because in another directory it would ask the registry for a package of that name.
 */
export function withCommandPath({ interactive, environment }: Terminal, text: string): string {
  if (!interactive || !environment.npm_command) return text;
  // Windows accepts forward slashes, which need no quotes in any of its shells.
  const script = shellWord(packageFile('dist/bin/quorate.cjs').replaceAll(path.sep, '/'));
  return text.replace(/(?<="|: |^ {2})quorate /gm, () => `node ${script} `);
}

/** Returns the terminal of the current process. */
export function processTerminal(): Terminal {
  let interrupt: AbortController | undefined;
  let outlivesOutput = false;
  const interactive = process.stdout.isTTY === true;
  // A closed pipe (`quorate config watch prod | head -1`) is not a failure.
  process.stdout.on('error', (error: NodeJS.ErrnoException) => {
    // EIO means that the terminal has closed. Interrupt the command so that it can still clean up.
    if (error.code === 'EIO' && interrupt) interrupt.abort();
    else if (!outlivesOutput || error.code !== 'EPIPE') process.exit(error.code === 'EPIPE' ? 0 : 1);
  });
  // There is nowhere left to report an error on stderr.
  process.stderr.on('error', () => {});
  return {
    write: (text) => void process.stdout.write(text),
    writeError: (line) => void process.stderr.write(`${line}\n`),
    interactive,
    errorsRedirected: !process.stderr.isTTY,
    colours: interactive && !process.env.NO_COLOR && process.env.TERM !== 'dumb',
    drawable: interactive && process.env.TERM !== 'dumb',
    size: () => ({ columns: process.stdout.columns || 80, rows: process.stdout.rows || 24 }),
    onResize(listener) {
      process.stdout.on('resize', listener);
      return () => process.stdout.off('resize', listener);
    },
    environment: process.env,
    user: userName,
    ask: async (question, echo) => (await import('./prompt.js')).prompt(question, echo),
    readInput: async () => (await import('node:stream/consumers')).buffer(process.stdin),
    openInput: () => process.stdin,
    readFile: (file) => readFileSync(file),
    outliveOutput() {
      outlivesOutput = true;
    },
    treatOutputAsLog: treatStandardStreamsAsLog,
    interrupted(onSentHangup) {
      if (interrupt) return interrupt.signal;
      const controller = new AbortController();
      interrupt = controller;
      onFirstTerminationSignal(() => controller.abort(), onSentHangup);
      return controller.signal;
    },
  };
}

/** Returns an empty string if the user has no name, as in a container with a bare UID. */
function userName(): string {
  try {
    return userInfo().username;
  } catch {
    return '';
  }
}
