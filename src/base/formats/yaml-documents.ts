/**
 * Parses YAML leniently. SnakeYAML and PyYAML ignore indentation inside brackets and quotes, and need no space before a
 * comment that follows them. The `yaml` package follows the specification, which forbids both.
 */
import {
  Composer,
  type CST,
  type Document,
  type DocumentOptions,
  Lexer,
  type ParseOptions,
  Parser,
  type SchemaOptions,
} from 'yaml';
import { limits } from '../limits.js';
import { withLineFeeds } from './yaml-spaces.js';

export interface ParsedYaml {
  readonly documents: Document.Parsed[];
  /** Converts the position of a node or error to an offset in the given text. */
  offsetOf(position: number): number;
}

type Options = ParseOptions & DocumentOptions & SchemaOptions;

/** Spaces to insert at an offset. */
type Padding = readonly [offset: number, spaces: number];

/** A nesting limit far above that of real files, but low enough to avoid a stack overflow. */
const maxNesting = 500;

export class YamlTooDeep extends Error {}

/** @throws YamlTooDeep */
export function parseYamlDocuments(written: string, options: Options): ParsedYaml {
  const text = withLineFeeds(written);
  const documents = parse(text, options);
  const paddings = documents.some(({ errors }) => errors.length > 0) ? missingIndentation(text) : [];
  const added = paddings.reduce((sum, [, spaces]) => sum + spaces, 0);
  if (added === 0 || added > limits.expandedCharacters) return { documents, offsetOf: (position) => position };
  const pieces = paddings.map(([offset, spaces], i) => ' '.repeat(spaces) + text.slice(offset, paddings[i + 1]?.[0]));
  return {
    documents: parse(text.slice(0, paddings[0]?.[0]) + pieces.join(''), options),
    offsetOf: (position) =>
      paddings.reduce((at, [offset, spaces]) => (at > offset ? Math.max(offset, at - spaces) : at), position),
  };
}

function parse(text: string, options: Options): Document.Parsed[] {
  const documents = [...new Composer(options).compose(tokensOf(text))];
  for (const document of documents)
    document.errors = document.errors.filter(({ message }) => !message.startsWith('Comments must be separated'));
  return documents;
}

/** Tokenizes YAML and fails fast on deep nesting, which would otherwise fill the heap before validation starts. */
function* tokensOf(text: string): Generator<CST.Token> {
  const parser = new Parser();
  for (const lexeme of new Lexer().lex(text)) {
    yield* parser.next(lexeme);
    if (parser.stack.length > maxNesting) throw new YamlTooDeep('the YAML is nested too deeply');
  }
  yield* parser.end();
}

const quoted = /"(?:[^"\\]|\\[\s\S])*"|'(?:[^']|'')*'/y;
const skipped = /[ \t\r\uFEFF]+|#.*/y;
const documentMarker = /(?:---|\.\.\.)(?!\S)/y;
const indicator = /[-?:](?!\S)/y;
const anchorOrTag = /[&!]\S*/y;
const blockPlain = /(?:[^\n:#]|:(?=\S)|(?<=\S)#)+/y;
/** Whitespace, a comment, an anchor or tag, punctuation, or a plain scalar, which may contain quotes. */
const flowToken = /\s+|#.*|[&!][^\s,[\]{}]*|[,:[\]{}]|\?(?!\S)|(?:[^\s,:[\]{}]|:(?=[^\s,[\]{}])|\s+(?![\s#]))+/y;

/** Finds the lines inside flow collections and quoted scalars that are not indented beyond their parent. */
function missingIndentation(text: string): Padding[] {
  const paddings: Padding[] = [];
  let lineStart = 0;
  /** Column of the key or dash that owns the next value. */
  let parent = -1;
  /** Column where the current node started, if it started on this line. */
  let node: number | undefined;
  for (let at = 0; at < text.length; ) {
    const column = at - lineStart;
    const char = text.charAt(at);
    let end = endOf(skipped, text, at);
    if (char === '\n') {
      end = lineStart = at + 1;
      node = undefined;
    } else if (column === 0 && endOf(documentMarker, text, at)) {
      end = at + 3;
      parent = -1;
    } else if (endOf(indicator, text, at)) {
      end = at + 1;
      parent = char === ':' ? (node ?? column) : column;
      node = undefined;
    } else if (end === undefined) {
      node ??= column;
      const delimited = `"'[{`.includes(char);
      end = delimited ? endOfDelimited(text, at) : (endOf(anchorOrTag, text, at) ?? endOfScalar(text, at, parent));
      if (end === undefined) break;
      for (const line of delimited ? text.slice(at, end).matchAll(/\n(?!(?:---|\.\.\.)\s)( *)(?=[^\r\n ])/g) : []) {
        const spaces = parent + 2 - line[0].length;
        if (spaces > 0) paddings.push([at + line.index + 1, spaces]);
      }
    }
    at = end;
  }
  return paddings;
}

function endOf(token: RegExp, text: string, at: number): number | undefined {
  token.lastIndex = at;
  return token.test(text) ? token.lastIndex : undefined;
}

/** Returns undefined if the quote or bracket is never closed. */
function endOfDelimited(text: string, start: number): number | undefined {
  let depth = 0;
  let at: number | undefined = start;
  do {
    const char = text.charAt(at);
    if (char === '[' || char === '{') depth++;
    else if (char === ']' || char === '}') depth--;
    at = endOf(char === '"' || char === "'" ? quoted : flowToken, text, at);
  } while (at !== undefined && depth > 0);
  return at;
}

/**
 * A plain key ends at its colon. A plain value or block scalar includes the following lines that are indented beyond
 * its parent.
 */
function endOfScalar(text: string, start: number, parent: number): number {
  const end = endOf(blockPlain, text, start) ?? start + 1;
  if (text[end] === ':') return end;
  const nextLine = /\n( *)(?=[^\r\n ])/g;
  nextLine.lastIndex = end;
  for (let line = nextLine.exec(text); line; line = nextLine.exec(text))
    if (line[0].length - 1 <= Math.max(parent, 0)) return line.index;
  return text.length;
}
