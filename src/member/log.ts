/** The log of a process: JSON lines, or text for people. */
import { isatty } from 'node:tty';
import { pino, stdSerializers, stdTimeFunctions } from 'pino';
import { escapeTerminalControls } from '../base/control-characters.js';
import type { Log } from '../base/log.js';
import { prettyFormatter } from './pretty-log.js';

export interface LogOptions {
  readonly level: 'debug' | 'info' | 'warn' | 'error';
  /** auto: pretty when stdout is a terminal, otherwise json. */
  readonly format: 'auto' | 'json' | 'pretty';
  /** Name of the member, in every line. */
  readonly name: string;
  /** File descriptor to write to; default stdout. */
  readonly fd?: number;
}

/** A log whose every line can be brought out before the process ends. */
export interface ProcessLog extends Log {
  /** Writes out every line; resolves when that is done, or after a moment if nobody reads the log any more. Never rejects. */
  close(): Promise<void>;
}

/** How long close() waits for a reader that does not read. */
const closeMs = 1_000;

/**
 * Opens the log. Lines are written without blocking the event loop, and what is left is written when the process exits. No worker threads: a
 * line that explains a crash must not depend on another thread being alive.
 */
export function createLog({ level, format, name, fd = 1 }: LogOptions): ProcessLog {
  const isTerminal = isatty(fd);
  const file = pino.destination({ fd, sync: false });
  let state: 'open' | 'closing' | 'unread' = 'open';
  file.on('error', (error: NodeJS.ErrnoException) => {
    if (error.code === 'EIO' && isTerminal) {
      // The terminal has gone; SIGHUP says what that means. Nothing more is written, also not when the process ends.
      Object.assign(file, { write: () => true, flushSync: () => {} });
      state = 'unread';
    } else if (error.code !== 'EPIPE' && state === 'open') throw error;
  });
  const forPeople = format === 'pretty' || (format === 'auto' && fd === 1 && process.stdout.isTTY === true);
  const logger = pino(
    {
      level,
      base: { member: name },
      timestamp: stdTimeFunctions.isoTime,
      serializers: { error: stdSerializers.err },
      // JSON.stringify leaves C1 and bidi controls as they are, and logs end up on terminals.
      hooks: { streamWrite: escapeTerminalControls },
      formatters: { level: (label) => ({ level: label }) },
    },
    forPeople ? prettied(file, fd) : file,
  );
  return {
    debug: (fields, message) => logger.debug(fields, message),
    info: (fields, message) => logger.info(fields, message),
    warn: (fields, message) => logger.warn(fields, message),
    error: (fields, message) => logger.error(fields, message),
    close: () =>
      new Promise((resolve) => {
        if (state === 'unread') {
          resolve();
          return;
        }
        state = 'closing';
        const timer = setTimeout(resolve, closeMs);
        const done = () => {
          clearTimeout(timer);
          resolve();
        };
        // An error means that the reader is gone: there is nobody left to tell.
        file.once('close', done).once('finish', done).once('error', done);
        file.end();
      }),
  };
}

function prettied(file: { write(line: string): unknown }, fd: number): { write(line: string): void } {
  const format = prettyFormatter(fd === 1 && process.stdout.isTTY === true);
  return { write: (line) => void file.write(format(line)) };
}
