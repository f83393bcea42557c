/**
 * Parsers for Java properties and env files. Applications differ in how they handle quoting and interpolation, so
 * merging preserves each assignment verbatim.
 */
import { withLineFeeds } from '../text/line-endings.js';
import { Malformed } from './tree.js';

export interface Assignment {
  readonly key: string;
  readonly value: string;
  readonly written: string;
  /** The position in the text, counting each line ending as one character. */
  readonly offset: number;
}

export interface EnvLine extends Assignment {
  readonly isExported: boolean;
  /** The value as written, with its quotes. */
  readonly literal: string;
  /** The comment after the value, with the space before it. */
  readonly comment: string;
}

/** Matches a comment, or a logical line including its backslash continuations. */
const propertiesLine = /[#!][^\n]*|((?:[^\\ \t\f\n]|\\.)(?:[^\\\n]|\\.)*)/gs;
const property = /^((?:[^\\=: \t\f]|\\.)*)[ \t\f]*[=:]?[ \t\f]*(.*)$/s;
const escapes: Readonly<Record<string, string>> = { t: '\t', n: '\n', r: '\r', f: '\f' };

/**
 * Parses a properties file into sections the way Spring Boot does. An unindented `#---` or `!---` starts a new section,
 * unless a comment with the same prefix directly precedes that line, or any comment comes before the next assignment.
 */
export function readProperties(text: string): Assignment[][] {
  const sections: Assignment[][] = [];
  for (const line of propertiesLines(text)) {
    if (!line) continue;
    if (line.startsSection || sections.length === 0) sections.push([]);
    sections.at(-1)?.push(line.assignment);
  }
  return sections;
}

/** Parses a properties file lazily. Yields undefined for a comment, so that each iteration reads one line. */
export function* propertiesLines(
  text: string,
): Generator<{ readonly assignment: Assignment; readonly startsSection: boolean } | undefined> {
  let splits = false;
  let comment = { prefix: '', end: 0 };
  for (const { 0: line, 1: written, index, input } of withLineFeeds(text).matchAll(propertiesLine)) {
    if (written !== undefined) {
      const [, key = '', value = ''] = property.exec(written.replace(/\\\n[ \t\f]*/g, '')) ?? [];
      const assignment = { key: unescaped(key), value: unescaped(value), written, offset: index };
      yield { assignment, startsSection: splits };
      splits = false;
      continue;
    }
    const followsComment = comment.prefix === line[0] && comment.end + 1 === index;
    splits = /^.---[ \t\f]*$/.test(line) && (index === 0 || input[index - 1] === '\n') && !followsComment;
    if (!splits) comment = { prefix: line.charAt(0), end: index + line.length };
    yield undefined;
  }
}

function unescaped(text: string): string {
  return text.replace(/\\(u[\da-fA-F]{4}|.)/gs, (_all, code: string) =>
    code.length > 1 ? String.fromCharCode(Number.parseInt(code.slice(1), 16)) : (escapes[code] ?? code),
  );
}

const doubleQuotes = /"(?:[^"\\]|\\.)*"/.source;
const endOfValue = /(?=[ \t]*(?:#|\n|$))/.source;
/** A backslash escapes a double quote, unless only that quote can end the value, as in "D:\". */
const quotedValue = [doubleQuotes + endOfValue, `"[^"]*"${endOfValue}`, doubleQuotes, "'[^']*'", '`[^`]*`'].join('|');
/** Matches a comment, an assignment (which may span lines if quoted), or any other line. */
const envLine = new RegExp(
  String.raw`#[^\n]*|(export[ \t]+)?([\w.-]+)[ \t]*=[ \t]*(${quotedValue})?([^\n]*)|\S[^\n]*`,
  'gs',
);

/**
 * @param quotes `closed` rejects a quote that is never closed. `whole` also rejects text after the closing quote, which
 * each application reads differently.
 * @throws Malformed
 */
export function readEnv(text: string, quotes?: 'closed' | 'whole'): EnvLine[] {
  return [...withLineFeeds(text).matchAll(envLine)].flatMap((match) => {
    const [written, exported, key, inQuotes, rest = ''] = match;
    if (written.startsWith('#')) return [];
    const malformed = (message: string) => {
      const line = match.input.slice(0, match.index).split('\n').length;
      return new Malformed(`is not a valid env file: ${message} at line ${line}`, '', { line, message });
    };
    if (key === undefined) throw malformed('expected NAME=value');
    const inner = inQuotes?.slice(1, -1);
    // Other backslashes are literal, as in dotenv and Node.js, so that "D:\files\tmp" and "\\host" survive.
    const quoted = inQuotes?.startsWith('"') ? inner?.replace(/\\r(?=\\n)|\\[n"]/g, unescaped) : inner;
    if (quoted === undefined ? quotes && /^["'`]/.test(rest) : quotes === 'whole' && /^\s*[^\s#]/.test(rest))
      throw malformed('expected the value to end with its closing quote');
    const assigned = written.slice(written.indexOf('=') + 1);
    const comment = /(?<!\s)\s+#.*/s.exec(quoted === undefined ? assigned : rest)?.[0] ?? '';
    const literal = assigned.slice(0, assigned.length - comment.length).trim();
    const isExported = exported !== undefined;
    return { key, value: quoted ?? literal, written, offset: match.index, isExported, literal, comment };
  });
}

/** Docker passes a bare name's value on. Lower case is more likely an error message, and a missing newline truncation. */
const bareName = /^[A-Z_][A-Z\d_]*[ \t]*\n$/;
const shellCommand = /^(?:set[ \t]+[-+]|(?:export|unset|source|\.)[ \t]+\S)/;

/** Removes the lines of an env file that assign nothing, but are valid for Docker or a shell. */
export function withoutEnvDirectives(text: string): string {
  const input = withLineFeeds(text);
  const replace = (written: string, _export: unknown, key: unknown, _quoted: unknown, _rest: unknown, at: number) => {
    const line = input.slice(at, at + written.length + 1);
    return key === undefined && (bareName.test(line) || shellCommand.test(line)) ? '' : written;
  };
  return input.replace(envLine, replace);
}
