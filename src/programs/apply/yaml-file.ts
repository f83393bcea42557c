/** A parsed YAML file that can tell the line of a value. */
import { type Document, type ErrorCode, isScalar, LineCounter, parseDocument, visit } from 'yaml';
import { at, positionOf } from '../../base/formats/position.js';
import { findFalseSpace, withLineFeeds } from '../../base/formats/yaml-spaces.js';
import type { Problems, SourceLocation } from './problems.js';

/** Enough for every entry of a large manifest to use an alias, while an exponential expansion still fails quickly. */
const maxAliasCount = 100_000;

const explanations: Partial<Record<ErrorCode, string>> = {
  MISSING_CHAR: 'a closing quote, a colon or a comma is missing, here or on an earlier line',
  MULTIPLE_DOCS: 'a manifest is a single document, so remove the "---"',
  TAB_AS_INDENT: 'indent with spaces, not tabs',
  TAG_RESOLVE_FAILED: 'put text that starts with ! in quotes',
};

export class YamlFile {
  private readonly lines = new LineCounter();
  private readonly document: Document;

  constructor(
    readonly file: string,
    private readonly text: string,
  ) {
    // The library's check for duplicate keys takes quadratic time, and its pretty errors quote the file.
    const options = { lineCounter: this.lines, uniqueKeys: false, prettyErrors: false, stringKeys: true };
    this.document = parseDocument(withLineFeeds(text), { ...options, logLevel: 'error' });
  }

  /** Returns the location of the key at a path, or of the deepest part of the path that exists. */
  location(...path: readonly PropertyKey[]): SourceLocation {
    return { file: this.file, line: positionOf(this.document, this.lines, path, true).line };
  }

  /** Returns undefined if the file is malformed. */
  value(problems: Problems): unknown {
    const space = findFalseSpace(this.text);
    if (space) {
      // The parser's errors would point at other lines.
      problems.add({ file: this.file, line: at(this.lines, space.offset).line }, `this line has ${space.message}`);
      return undefined;
    }
    const found = [...this.document.errors, ...this.document.warnings].map(({ pos, code }) => ({
      offset: pos[0],
      // Some of the library's messages contain text from the file, which could be a password.
      message: `invalid YAML: ${explanations[code] ?? code.toLowerCase().replaceAll('_', ' ')}`,
    }));
    visit(this.document, {
      Map(_key, { items }) {
        const seen = new Set<unknown>();
        for (const key of items.map((item) => item.key).filter(isScalar)) {
          if (seen.has(key.value)) found.push({ offset: key.range?.[0] ?? 0, message: `duplicate key ${key.value}` });
          seen.add(key.value);
        }
      },
    });
    for (const { offset, message } of found)
      problems.add({ file: this.file, line: at(this.lines, offset).line }, message);
    try {
      return found.length > 0 ? undefined : (this.document.toJS({ maxAliasCount }) ?? {});
    } catch {
      problems.add({ file: this.file }, 'an alias is undefined, or is used too often; quote text that starts with *');
      return undefined;
    }
  }
}
