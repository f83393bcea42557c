/** Spaces, and characters that show as a space or as nothing. */
const invisible = /[\p{Z}\p{C}\p{Default_Ignorable_Code_Point}\u2800]/gu;
const nonAscii = /[^ -~]/gu;

/**
 * Quotes the name of a user, role or token if it would look like another name, as `deploy ` looks like `deploy`. The
 * quoted form is a JSON string, in which everything invisible but a space is escaped.
 */
export function visibleName(name: string): string {
  // A letter followed by a combining accent looks like the accented letter.
  const misleading = name === name.normalize() ? invisible : nonAscii;
  if (name.search(misleading) < 0 && !name.startsWith('"')) return name;
  return JSON.stringify(name).replace(misleading, (character) => (character === ' ' ? character : escaped(character)));
}

function escaped(character: string): string {
  return character.replace(/./gs, (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`);
}
