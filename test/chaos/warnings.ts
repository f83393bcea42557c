/** Keeps the client library's warnings out of the list of faults. Clients are expected to warn during a fault. */
import { appendFileSync } from 'node:fs';

/** Appends the library's warnings to a file, and prints any others. Returns a function that counts them by code. */
export function divertWarnings(file: string): () => string[] {
  const counts = new Map<string, number>();
  const printers = process.listeners('warning');
  process.removeAllListeners('warning').on('warning', (warning) => {
    if (warning.name !== 'QuorateWarning') {
      for (const print of printers) print(warning);
      return;
    }
    const code = 'code' in warning ? String(warning.code) : warning.name;
    counts.set(code, (counts.get(code) ?? 0) + 1);
    appendFileSync(file, `${new Date().toISOString()} ${code} ${warning.message}\n`);
  });
  return () => [...counts].map(([code, count]) => `${count} ${code}`);
}
