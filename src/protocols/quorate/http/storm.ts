/** Each event makes pages read. From this many changes a second on nobody follows a single one, and the member has better things to do. */
const stormPerSecond = 1_000;
const stormRestMs = 3_000;
/** So many in one event: the storm is heavy, and has lasted. */
const heavyChanges = 10_000;
const heavyRestMs = 6_000;

/** How long the next event waits after one with so many changes. */
export function restAfter(changes: number, gatheredMs: number): number {
  if (changes < (stormPerSecond * gatheredMs) / 1_000) return 0;
  return changes < heavyChanges ? stormRestMs : heavyRestMs;
}
