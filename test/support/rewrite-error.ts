import type { TestError } from 'vitest';

export type ReportedError = Pick<TestError, 'message'> & { stack?: string | undefined };

/** Changes an error's message, which the terminal shows, and its stack, which the JSON report has. */
export function rewriteError(error: ReportedError, rewrite: (text: string) => string): void {
  for (const key of ['message', 'stack'] as const) {
    const text = error[key];
    // Either may be a getter, as in a DOMException.
    if (typeof text === 'string')
      Reflect.defineProperty(error, key, { value: rewrite(text), writable: true, configurable: true });
  }
}
