/** The process logger, which writes JSON lines or human-readable text. */
import { type Logger, pino, stdSerializers, stdTimeFunctions } from 'pino';
import type { Log } from '../base/log.js';
import { droppedLinesMessage, LogOutput } from '../base/system/log-output.js';
import { escapeTerminalControls } from '../base/text/control-characters.js';
import { prettyFormatter } from './pretty-log.js';

export interface LogOptions {
  readonly level: 'debug' | 'info' | 'warn' | 'error';
  /** auto: pretty when stdout is a terminal, otherwise json. */
  readonly format: 'auto' | 'json' | 'pretty';
  /** The member name, included in every line. */
  readonly name: string;
  /** The field that holds the name. Default: member. */
  readonly role?: 'member' | 'agent' | 'sync';
  /** File descriptor to write to; default stdout. */
  readonly fd?: number;
}

/** A logger that can be flushed before the process exits. */
export interface ProcessLog extends Log {
  /** Flushes the log. Gives up after a short timeout if the reader is stalled. Never rejects. */
  close(): Promise<void>;
}

/**
 * Creates the logger. No worker thread is used, because a line that explains a crash must not depend on another thread.
 */
export function createLog({ level, format, name, role = 'member', fd = 1 }: LogOptions): ProcessLog {
  const file = new LogOutput(fd, (lines) => logger[level === 'error' ? level : 'warn']({ lines }, droppedLinesMessage));
  const isPretty = format === 'pretty' || (format === 'auto' && fd === 1 && process.stdout.isTTY === true);
  const logger: Logger = pino(
    {
      level,
      base: { [role]: name },
      timestamp: stdTimeFunctions.isoTime,
      serializers: { error: stdSerializers.err },
      // JSON.stringify leaves C1 and bidi controls as they are, and logs end up on terminals.
      hooks: { streamWrite: escapeTerminalControls },
      formatters: { level: (label) => ({ level: label }) },
    },
    isPretty ? prettyStream(file, fd) : file,
  );
  return {
    debug: (fields, message) => logger.debug(fields, message),
    info: (fields, message) => logger.info(fields, message),
    warn: (fields, message) => logger.warn(fields, message),
    error: (fields, message) => logger.error(fields, message),
    close: () => file.close(),
  };
}

function prettyStream(file: LogOutput, fd: number): { write(line: string): void } {
  const format = prettyFormatter(fd === 1 && process.stdout.isTTY === true);
  return { write: (line) => file.write(format(line)) };
}
