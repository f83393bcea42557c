/** Detects that a task left something out, even though it exited with 0. */
import { stripVTControlCharacters } from 'node:util';

const notice = /^(?:NOT (?:TRIED|COMPARED)|SKIPPED)\b.*/m;
const vitestSummary = /^ *(?:Tests|Test Files) .*\b\d+ (?:skipped|todo)\b.*/m;

/** Returns the line of a task's output that reports a skip, or undefined if there is none. */
export function findSkip(output: string): string | undefined {
  const text = stripVTControlCharacters(output);
  return (notice.exec(text) ?? vitestSummary.exec(text))?.[0].trim().replace(/\s+/g, ' ');
}
