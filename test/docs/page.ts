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

  /** The anchors that GitHub generates for the page's headings. */
  get anchors(): string[] {
    return [...this.text.replace(/^```[\s\S]*?^```$/gm, '').matchAll(/^#+ (.+)$/gm)].map(([, title = '']) =>
      title
        .toLowerCase()
        .replace(/[^\p{L}\p{N}\- _]/gu, '')
        .replaceAll(' ', '-'),
    );
  }

  /** README.md and all pages of docs/. */
  static all(): Page[] {
    const names = readdirSync(path.join(root, 'docs'), { recursive: true, encoding: 'utf8' }).filter((name) =>
      name.endsWith('.md'),
    );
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
}
