/** Markdown helpers shared by the generated pages. */
import { readFileSync } from 'node:fs';

export const root = new URL('../../', import.meta.url);

/** Reads a file by its path from the project root. */
export function read(file: string): string {
  return readFileSync(new URL(file, root), 'utf8');
}

export function page(title: string, source: string, blocks: readonly string[]): string {
  const notice = `<!-- Generated from ${source} by \`npm run docs\`. Do not edit. -->`;
  return `${[`# ${title}`, notice, ...blocks.filter(Boolean)].join('\n\n')}\n`;
}

export function codeBlock(language: string, code: string): string {
  return `\`\`\`${language}\n${code.trimEnd()}\n\`\`\``;
}

export function table(header: readonly string[], rows: readonly (readonly string[])[]): string {
  if (rows.length === 0) return '';
  const line = (cells: readonly string[]) => `| ${cells.map((cell) => cell.replaceAll('|', '\\|')).join(' | ')} |`;
  return [line(header), `|${'---|'.repeat(header.length)}`, ...rows.map(line)].join('\n');
}

/** Turns a source comment into one line of Markdown. Paths such as docs/guides/dns.md become links. */
export function prose(comment: string): string {
  return comment
    .replace(/\s+/g, ' ')
    .trim()
    .replace(/`[^`]*`|[<*]|docs\/([\w/-]+\.md)(#[\w-]+)?/g, (match, file?: string, anchor = '') => {
      if (file) return `[${file}](../${file}${anchor})`;
      return match.startsWith('`') ? match : `\\${match}`;
    });
}

/** The text of a doc comment, without its delimiters and leading asterisks. */
export function docText(comment: string): string {
  return comment.replace(/^\s*\/\*\*|\*\/\s*$/g, '').replace(/^ *\* ?/gm, '');
}
