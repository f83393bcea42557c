/** Returns a "did you mean" suffix for an error message if the word looks like a typo of a known word, or ''. */
export function didYouMean(word: string, known: Iterable<string>): string {
  let nearest: string | undefined;
  let bestDistance = word.length < 4 ? 2 : 3;
  for (const each of known) {
    if (Math.abs(each.length - word.length) >= bestDistance || each.length > 64) continue;
    const distance = editDistance(word.toLowerCase(), each.toLowerCase());
    if (distance < bestDistance) [nearest, bestDistance] = [each, distance];
  }
  return nearest === undefined ? '' : `: did you mean ${JSON.stringify(nearest)}?`;
}

/** Levenshtein distance. */
function editDistance(a: string, b: string): number {
  let row = Array.from({ length: b.length + 1 }, (_, j) => j);
  for (let i = 0; i < a.length; i++) {
    const next = [i + 1];
    for (let j = 0; j < b.length; j++)
      next.push(Math.min((next[j] ?? 0) + 1, (row[j + 1] ?? 0) + 1, (row[j] ?? 0) + (a[i] === b[j] ? 0 : 1)));
    row = next;
  }
  return row[b.length] ?? 0;
}
