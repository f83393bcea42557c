export const shortestRestMs = 1000;
const longestRestMs = 8000;

/** The pause after the next read. @param slowsDown it backs off, and became due again during the last pause */
export function nextRestMs(lastMs: number, slowsDown: boolean): number {
  return slowsDown ? Math.min(longestRestMs, lastMs * 1.5) : shortestRestMs;
}
