/** The size of an error message in the trailers. A client or proxy replaces an error that is too large with one of its own. */

/**
 * The most that an error's message and details may take together, as encoded. nginx has the lowest common limit: the
 * response headers, and the frames before them, must fit 4 KiB.
 */
export const maxErrorBytes = 3_700;

const ellipsis = '...';

/**
 * Removes the middle of a text that costs more than `budget`. A message starts with what failed and ends with what to do,
 * and the long part between them is usually a quotation.
 * @param costOf the cost of one code point, at least 1
 */
export function shortened(text: string, budget: number, costOf: (character: string) => number): string {
  const fitting = (characters: Iterable<string>, room: number): string[] => {
    const taken: string[] = [];
    let left = room;
    for (const character of characters) {
      left -= costOf(character);
      if (left < 0) break;
      taken.push(character);
    }
    return taken;
  };
  if (fitting(text, budget).join('').length === text.length) return text;
  const third = (budget - ellipsis.length * costOf('.')) / 3;
  const end = fitting([...text.slice(-Math.ceil(budget))].reverse(), third).reverse();
  return fitting(text, 2 * third).join('') + ellipsis + end.join('');
}

/** The bytes that a code point takes in `grpc-message`. */
export function percentEncodedBytes(character: string): number {
  return character >= ' ' && character <= '~' && character !== '%' ? 1 : 3 * Buffer.byteLength(character);
}
