/** Characters that make a terminal do something other than show text: C0 and C1 controls, bidi controls, line separators. */
export const controlCharacters = /[\p{Cc}\p{Bidi_Control}\p{Zl}\p{Zp}]/gu;

const exceptLayout = new RegExp(`(?![\\t\\n]|\\r\\n)${controlCharacters.source}`, 'gu');

/**
 * Replaces control characters, except tabs and line endings, with visible escapes.
 * JSON stays valid and equal: the only ones it can hold unescaped get the form `\u009b`.
 */
export function escapeTerminalControls(text: string): string {
  return text.replace(exceptLayout, (character) => escapeOf(character, 0x20));
}

/** `\x1b` for codes below `shortBelow`, else `\u202e`. */
export function escapeOf(character: string, shortBelow: number): string {
  const code = character.charCodeAt(0);
  const hex = code.toString(16);
  return code < shortBelow ? `\\x${hex.padStart(2, '0')}` : `\\u${hex.padStart(4, '0')}`;
}
