import { onTestFinished, vi } from 'vitest';

/** Collects the client's process warnings until the end of the test, as `CODE message`, instead of printing them. */
export function captureWarnings(): string[] {
  const warnings: string[] = [];
  const spy = vi.spyOn(process, 'emitWarning').mockImplementation((message, options: unknown) => {
    const { type, code } = Object(options);
    if (type === 'QuorateWarning') warnings.push(`${code} ${message}`);
  });
  onTestFinished(() => spy.mockRestore());
  return warnings;
}
