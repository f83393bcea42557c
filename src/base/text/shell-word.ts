import { controlCharacters } from './control-characters.js';

/** Quotes text as a single POSIX shell word. */
export function shellWord(text: string): string {
  return /^[\w./:,@+-]+$/.test(text) ? text : `'${text.replaceAll("'", "'\\''")}'`;
}

/**
 * Like shellWord, for a command that a terminal shows. Control characters cannot be printed, and a shell would take
 * their usual escapes literally, so a word that has any is written as `$'…'`, with the bytes of each.
 */
export function printableShellWord(text: string): string {
  if (text.search(controlCharacters) < 0) return shellWord(text);
  const bytesOf = (character: string) => encodeURIComponent(character).replaceAll('%', '\\x');
  return `$'${text.replace(/['\\]/g, '\\$&').replace(controlCharacters, bytesOf)}'`;
}
