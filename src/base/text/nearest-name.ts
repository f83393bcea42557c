/** Finds the name that a misspelled word was probably meant to be. */
import damerauLevenshtein from 'damerau-levenshtein';

/** Names that differ over a longer stretch are not compared, because that takes quadratic time. */
const maxComparedLength = 64;

/** Returns the closest known name, ignoring case, or undefined if none is within one or two typos. */
export function nearestName(
  word: string,
  known: Iterable<string>,
  maxTypos = word.length < 4 ? 1 : 2,
): string | undefined {
  let nearest: string | undefined;
  let bestDistance = Math.min(word.length, maxTypos + 1);
  for (const each of known) {
    if (Math.abs(each.length - word.length) >= bestDistance) continue;
    const distance = editDistance(...differingParts(word.toLowerCase(), each.toLowerCase()));
    if (distance < bestDistance) [nearest, bestDistance] = [each, distance];
  }
  return nearest;
}

/** Returns a "did you mean" suffix for an error message if the word looks like a typo of a known word, or ''. */
export function didYouMean(word: string, known: Iterable<string>): string {
  const nearest = nearestName(word, known);
  return nearest === undefined ? '' : `: did you mean ${JSON.stringify(nearest)}?`;
}

/**
 * Returns the known name that a new one looks like a typo of. Names that differ only in numbers or short codes, such as
 * `prod-eu`, `prod-us` and `prod2`, are siblings rather than typos.
 */
export function mistypedName(name: string, known: readonly string[]): string | undefined {
  const plain = (text: string) => text.toLowerCase().replace(/[^a-z\d]/g, '');
  const wordsOf = (text: string) =>
    text
      .toLowerCase()
      .match(/[a-z]{3,}/g)
      ?.join('-') ?? '';
  const words = wordsOf(name);
  const maxTypos = words.length < 8 ? 1 : 2;
  const candidates = known.filter(
    (each) => wordsOf(each) !== words && Math.max(words.length, wordsOf(each).length) > 3,
  );
  return known.find((each) => plain(each) === plain(name)) ?? nearestName(name, candidates, maxTypos);
}

function differingParts(a: string, b: string): [string, string] {
  const shorter = Math.min(a.length, b.length);
  let start = 0;
  while (start < shorter && a[start] === b[start]) start++;
  let end = 0;
  while (end < shorter - start && a.at(-1 - end) === b.at(-1 - end)) end++;
  return [a.slice(start, a.length - end), b.slice(start, b.length - end)];
}

/** The Levenshtein distance, in which swapping two neighbors also counts as one edit. */
function editDistance(a: string, b: string): number {
  return b.length > maxComparedLength ? Number.POSITIVE_INFINITY : damerauLevenshtein(a, b).steps;
}
