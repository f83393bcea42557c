/** A line of a properties file. An empty key represents a comment or a blank line. */
export interface Property {
  readonly key: string;
  readonly value: string;
  readonly comment: string;
}

const escapes: Readonly<Record<string, string>> = { '\t': 't', '\n': 'n', '\r': 'r', '\f': 'f' };

/** Serializes properties so that java.util.Properties reads the same values back from UTF-8. */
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
