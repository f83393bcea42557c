/**
 * Measures two sides that cannot run at once. The order alternates with each pair, so that host drift favors neither.
 */

export interface Pair<Sample> {
  readonly old: Sample;
  readonly new: Sample;
}

/** `isOver` is called before each pair. */
export async function* inTurns<Side, Sample>(
  old: Side,
  now: Side,
  measure: (side: Side) => Promise<Sample>,
  isOver: () => boolean,
): AsyncGenerator<Pair<Sample>> {
  for (let oldFirst = true; !isOver(); oldFirst = !oldFirst) {
    const first = await measure(oldFirst ? old : now);
    const second = await measure(oldFirst ? now : old);
    yield oldFirst ? { old: first, new: second } : { old: second, new: first };
  }
}
