/** Keeps the client library's warnings out of the list of faults. Clients are expected to warn during a fault. */
import { appendFileSync } from 'node:fs';
import { divertClientWarnings } from '../support/client-warnings.js';

/** Appends the library's warnings to a file, and prints any others. Returns a function that counts them by code. */
export function divertWarnings(file: string): () => string[] {
  const counts = new Map<string, number>();
  divertClientWarnings((code, message) => {
    counts.set(code, (counts.get(code) ?? 0) + 1);
    appendFileSync(file, `${new Date().toISOString()} ${code} ${message}\n`);
  });
  return () => [...counts].map(([code, count]) => `${count} ${code}`);
}
