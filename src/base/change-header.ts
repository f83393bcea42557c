/** The request header that joins several writes into one change. */

export const changeHeader = 'quorate-change';

const names = ['id', 'author', 'commit', 'commitAuthor', 'subject'] as const;
const maxCharacters = 200;

/** `id` is any text that is unique to the change. `author` names an anonymous caller. */
export type StatedChange = { readonly [Name in (typeof names)[number]]?: string | undefined };

export function formatChangeHeader(change: StatedChange): string {
  return new URLSearchParams(
    names.flatMap((name) => (change[name] ? [[name, oneLine(change[name])] as [string, string]] : [])),
  ).toString();
}

export function parseChangeHeader(header: string): StatedChange {
  const given = new URLSearchParams(header);
  return Object.fromEntries(names.map((name) => [name, oneLine(given.get(name) ?? '') || undefined]));
}

/** A commit's subject can be of any length, and must not make a write fail. */
function oneLine(text: string): string {
  return [...text.replace(/[\p{Cc}\p{Bidi_Control}]+/gu, ' ').trim()].slice(0, maxCharacters).join('');
}
