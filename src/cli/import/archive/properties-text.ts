/** A line of a properties file; without a key, a comment or a blank one. */
export interface Property {
  readonly key: string;
  readonly value: string;
  readonly comment: string;
}

const escapes: Readonly<Record<string, string>> = { '\t': 't', '\n': 'n', '\r': 'r', '\f': 'f' };

/** What java.util.Properties reads as these again, from a reader of UTF-8. */
export function propertiesText(properties: readonly Property[]): string {
  return properties
    .flatMap(linesOf)
    .map((line) => `${line}\n`)
    .join('');
}

function linesOf({ key, value, comment }: Property): string[] {
  const comments = comment.match(/[^\r\n]+/g)?.map((line) => (/^[#!]/.test(line) ? line : `# ${line}`));
  if (key === '') return comments ?? [''];
  const escaped = (character: string) => `\\${escapes[character] ?? character}`;
  const line = `${key.replace(/^[#!]|[\\\t\n\r\f =:]/g, escaped)}=${value.replace(/^ |[\\\t\n\r\f]/g, escaped)}`;
  return [...(comments ?? []), line];
}
