/** Formats the member log lines that `quorate up` receives through a pipe. */
import { prettyFormatter } from '../../member/pretty-log.js';
import { ownSequences } from '../printable.js';

/** Returns a function that pretty-prints JSON log lines as a member would in a terminal. Other lines are unchanged. */
export function prettyPrinter(colors: boolean): (line: string) => string {
  const format = prettyFormatter(colors);
  return (line) => (line.startsWith('{') ? ownSequences(format(line).trimEnd()) : line);
}
