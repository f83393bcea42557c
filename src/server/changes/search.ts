import type { Change } from '../../wire/proto/plain-change.js';

/**
 * Returns a test for entries that contain every word of `search`, in any case, or undefined if it has no words.
 * The test takes an entry as the viewer receives it, so that a match reveals nothing that is hidden from them.
 */
export function searchFor(search: string): ((change: Change) => boolean) | undefined {
  // People quote phrases, and paste names with the punctuation around them.
  const typed = search.toLowerCase().match(/[^\s"“”`,]+/g) ?? [];
  const words = [...new Set(typed.map((word) => word.replace(/(?<=\p{L})[.:;]$/u, '')))];
  if (words.length === 0) return undefined;
  return (change) => {
    const text = textOf(change).toLowerCase();
    return words.every((word) => text.includes(word));
  };
}

function textOf(change: Change): string {
  return [
    change.summary,
    change.reason,
    change.override,
    change.author,
    change.user,
    change.commit,
    change.commitAuthor,
    change.subject,
    ...change.documents.map(({ key }) => `${change.namespace}/${key}`),
    ...change.fields.map(({ name, before, after }) => `${name} ${before} ${after}`),
  ].join(' ');
}
