/** Parses the member log lines that `quorate up` receives through a pipe. */
import { prettyFormatter } from '../../member/pretty-log.js';
import { ownSequences } from '../printable.js';

/** Returns a function that pretty-prints JSON log lines as a member would in a terminal. Other lines are unchanged. */
export function prettyPrinter(colors: boolean): (line: string) => string {
  const format = prettyFormatter(colors);
  return (line) => (line.startsWith('{') ? ownSequences(format(line).trimEnd()) : line);
}

/** Extracts the message from an error line in any of a member's log formats. Returns undefined for other lines. */
export function errorMessageOf(line: string): string | undefined {
  if (line.startsWith('error: ')) return line.slice('error: '.length);
  if (!line.startsWith('{')) return /\bERROR: (.+)$/.exec(line)?.[1];
  if (!line.includes('"level":"error"')) return undefined;
  try {
    const parsed: unknown = JSON.parse(line);
    if (typeof parsed === 'object' && parsed !== null && 'msg' in parsed) return String(parsed.msg);
  } catch {
    // The line is truncated, or is not a log line.
  }
  return undefined;
}
