/** What a command sees of the process around it; tests give their own. */
import { readFileSync } from 'node:fs';
import { userInfo } from 'node:os';
import { firstEndSignal } from '../member/end-signals.js';

export interface Terminal {
  /** Writes to standard output. Commands get a terminal that escapes control characters in strings: see printable.ts. */
  write(text: string | Uint8Array): void;
  /** Writes one line to standard error. */
  complain(line: string): void;
  /** Standard output is a terminal, so a person reads it. */
  readonly interactive: boolean;
  readonly colours: boolean;
  /** It can be drawn on: the cursor goes where it is told. */
  readonly drawable: boolean;
  size(): { readonly columns: number; readonly rows: number };
  /** Calls the listener when the size is another one. Returns what ends that. */
  onResize(listener: () => void): () => void;
  readonly environment: Readonly<Record<string, string | undefined>>;
  /** Name of the user, for `--author`. */
  user(): string;
  /** A line that a person types. Undefined: there is no terminal to ask at. Ctrl-C ends the command. */
  ask(question: string, echo: 'shown' | 'hidden'): Promise<string | undefined>;
  readInput(): Promise<Uint8Array>;
  /** Standard input, as it comes. */
  openInput(): AsyncIterable<Uint8Array>;
  readFile(file: string): Uint8Array;
  /**
   * Aborted by the first SIGINT or SIGTERM after it was asked for, and when the terminal goes.
   * @param onSentHangup by default it is also aborted by a SIGHUP that means something else
   */
  interrupted(onSentHangup?: () => void): AbortSignal;
}

/** What to do next, for a person alone. */
export function hint(terminal: Terminal, text: string): void {
  if (terminal.interactive) terminal.complain(`hint: ${asTyped(terminal, text)}`);
}

/** Whoever came through npm may have no `quorate` on the path: commands that are quoted, indented or after a colon get `npx`. */
export function asTyped({ interactive, environment }: Terminal, text: string): string {
  return interactive && environment.npm_command ? text.replace(/(?<="|: |^ {2})quorate /gm, 'npx $&') : text;
}

/** The real one. */
export function processTerminal(): Terminal {
  let interrupt: AbortController | undefined;
  const interactive = process.stdout.isTTY === true;
  // A reader that has seen enough (`quorate config watch prod | head -1`) is no failure.
  process.stdout.on('error', (error: NodeJS.ErrnoException) => {
    // The terminal has gone. What has to be done before the end can still be done.
    if (error.code === 'EIO' && interrupt) interrupt.abort();
    else process.exit(error.code === 'EPIPE' ? 0 : 1);
  });
  // Nobody is left to be told.
  process.stderr.on('error', () => {});
  return {
    write: (text) => void process.stdout.write(text),
    complain: (line) => void process.stderr.write(`${line}\n`),
    interactive,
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
    interrupted(onSentHangup) {
      if (interrupt) return interrupt.signal;
      const controller = new AbortController();
      interrupt = controller;
      firstEndSignal(() => controller.abort(), onSentHangup);
      return controller.signal;
    },
  };
}

/** Empty when the system does not know the user (a container with a bare user id). */
function userName(): string {
  try {
    return userInfo().username;
  } catch {
    return '';
  }
}
