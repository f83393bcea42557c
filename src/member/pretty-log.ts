/** The human-readable log format: "time LEVEL: message field=value". */
import { prettyFactory } from 'pino-pretty';
import { escapeTerminalControls } from '../base/text/control-characters.js';

/** Returns a formatter for JSON log lines. The only escape sequences in its output are its own colors. */
export function prettyFormatter(colorize: boolean): (line: string) => string {
  const prettify = prettyFactory({
    colorize,
    translateTime: "UTC:yyyy-mm-dd'T'HH:MM:ss.l'Z'",
    // Omit the member field, because `quorate up` already puts the member's name before each line.
    ignore: 'member',
    singleLine: true,
    errorLikeObjectKeys: ['error'],
  });
  return (line) => {
    try {
      return prettify(JSON.parse(line, escaped));
    } catch {
      // The line is truncated, or did not come from the logger.
      return `${escapeTerminalControls(line.trimEnd())}\n`;
    }
  };
}

function escaped(key: string, value: unknown): unknown {
  // Indent continuation lines, so that a message cannot forge another log line.
  if (typeof value === 'string')
    return escapeTerminalControls(key === 'msg' ? value.replaceAll('\n', '\n    ') : value);
  if (typeof value !== 'object' || value === null || Array.isArray(value)) return value;
  return Object.fromEntries(Object.entries(value).map(([name, inner]) => [escapeTerminalControls(name), inner]));
}
