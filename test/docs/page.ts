/** The code that a page shows. */
import { readdirSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { fileURLToPath } from 'node:url';

export const root = fileURLToPath(new URL('../..', import.meta.url));

export class Page {
  readonly text: string;

  /** @param file from the root of the project */
  constructor(readonly file: string) {
    this.text = readFileSync(path.join(root, file), 'utf8');
  }

  /** Without folder and ending. */
  get name(): string {
    return path.basename(this.file, '.md');
  }

  /** README.md and all pages of docs/. */
  static all(): Page[] {
    const names = readdirSync(path.join(root, 'docs')).filter((name) => name.endsWith('.md'));
    return ['README.md', ...names.map((name) => `docs/${name}`)].map((file) => new Page(file));
  }

  /** The code blocks of a language: all, or those between a heading and the next one. */
  blocks(language: string, heading?: string): string[] {
    const text =
      heading === undefined ? this.text : this.text.split(/^##+ /m).find((part) => part.startsWith(`${heading}\n`));
    if (text === undefined) throw new Error(`${this.file} has no heading "${heading}"`);
    return [...text.matchAll(/^ *```(\w*)\n([\s\S]*?)^ *```$/gm)].flatMap(([, name, code]) =>
      name === language && code !== undefined ? [code] : [],
    );
  }

  /** What its links lead to, from the folder of the page; none of other sites. */
  get links(): { readonly file: string; readonly heading: string | undefined }[] {
    return [...this.text.matchAll(/\]\((?!https?:)([^)#\s]*)(?:#([^)\s]+))?\)/g)].map(([, file = '', heading]) => ({
      file: file === '' ? this.file : path.join(path.dirname(this.file), file),
      heading,
    }));
  }

  /** The names under which GitHub links to its headings. */
  get headings(): string[] {
    return [...this.text.matchAll(/^#+ (.+)$/gm)].map(([, title = '']) =>
      title
        .toLowerCase()
        .replace(/[^\p{L}\p{N}_ -]/gu, '')
        .replaceAll(' ', '-'),
    );
  }
}
