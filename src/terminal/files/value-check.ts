/** Rejects values that are probably the output of a command that failed. */
import { Option } from 'commander';
import { withoutComments } from '../../base/json/comments.js';
import { decodeTextFile } from '../../base/system/text-file.js';
import { bomEncoding } from '../../base/text/byte-order-mark.js';
import { CommandError, CommandExit } from '../exit-codes.js';
import { escapeControls } from '../output/table.js';
import type { Terminal } from '../terminal.js';
import {
  encodingProblem,
  formatToCheck,
  isBlank,
  isEnvDialect,
  likelyMistakes,
  syntaxProblem,
  type Value,
} from './syntax.js';

export interface CheckOptions {
  readonly strict?: boolean | undefined;
  readonly unchecked?: boolean | undefined;
  /** Accepts UTF-16 with a byte order mark. */
  readonly verbatim?: boolean | undefined;
}

/** The stable version that a value replaces. Undefined if there is none. */
export type Replaced = Omit<Value, 'name'> | 'unreadable' | undefined;

export interface NewValue extends Value {
  /** Called only if the value is suspect. */
  readonly replaced: () => Promise<Replaced>;
  /** True for a command-line argument, which is empty only on purpose. */
  readonly isLiteral?: boolean | undefined;
  /** True for the own values of a layered document, which may be empty in any format. */
  readonly isOwn?: boolean | undefined;
}

interface Problem {
  readonly text: string;
  /** False if only --strict rejects it. */
  readonly isFatal: boolean;
}

export function strictOption(): Option {
  return new Option(
    '--strict',
    'also reject a defect that the stable version has too, and any text that is not UTF-8',
  ).conflicts('unchecked');
}

export function uncheckedOption(
  description = 'accept a value that does not parse, is not UTF-8, or comes from an empty file or pipe',
): Option {
  return new Option('--unchecked', description);
}

/**
 * Reports problems on stderr. Parsers quote from the value, so their details are shown only at a terminal, and never
 * for a secret.
 * @throws CommandError if a value is rejected
 */
export async function checkValues(values: readonly NewValue[], options: CheckOptions, terminal: Terminal) {
  let rejected = 0;
  const rejects = ({ isFatal }: Problem) => !options.unchecked && (isFatal || options.strict);
  for (const value of values) {
    const name = escapeControls(value.name);
    const problems = await problemsOf(value, terminal.interactive && !value.secret, options);
    for (const problem of problems)
      terminal.writeError(`${rejects(problem) ? '' : 'warning: '}${name}: ${problem.text}`);
    if (problems.some(rejects)) rejected++;
    else if (value.isOwn && isBlank(value.bytes))
      terminal.writeError(`warning: ${name}: the value is empty, which removes all own values`);
    else for (const mistake of await likelyMistakes(value)) terminal.writeError(`warning: ${name}: ${mistake}`);
  }
  if (rejected === 0) return;
  const documents = `the ${rejected === 1 ? 'document' : `${rejected} documents`} listed above`;
  throw new CommandError(
    `nothing was published: ${options.strict ? `--strict rejects ${documents}` : `fix ${documents}, or add --unchecked if that is intended`}`,
    CommandExit.PRECONDITION,
  );
}

/** @param mayQuote whether the messages may quote from the value */
export async function problemsOf(value: NewValue, mayQuote: boolean, options: CheckOptions = {}): Promise<Problem[]> {
  const isEmpty = isBlank(value.bytes);
  const loss = isEmpty && !value.isLiteral && !value.isOwn ? await lossOf(value) : undefined;
  if (loss) return [{ text: `the input is empty, and ${loss}`, isFatal: true }];
  const problems: Problem[] = [];
  const encoding = encodingProblem(value);
  if (encoding) {
    const isKept = options.verbatim && bomEncoding(value.bytes);
    problems.push({ text: encoding, isFatal: !isKept && (await isNew(value, encodingDefect)) });
  }
  const syntax = await syntaxProblem(value, mayQuote);
  if (syntax) {
    const isExcused = (isEmpty && value.isOwn) || ((await isEnvDialect(value)) && !(await value.replaced()));
    problems.push({ text: syntax, isFatal: !isExcused && (await isNew(value, syntaxDefect)) });
  }
  return problems;
}

/** Describes the harm of writing an empty value, if there is any. */
export async function lossOf({ secret, replaced }: Pick<NewValue, 'secret' | 'replaced'>): Promise<string | undefined> {
  if (secret) return 'would make an empty secret';
  const before = await replaced();
  if (before === 'unreadable') return 'could replace a value that you may not read';
  return before && !isBlank(before.bytes) ? 'would replace a value that is not empty' : undefined;
}

/** Returns true if the value has a defect that the stable version does not have. */
async function isNew(value: NewValue, defectOf: (value: Value) => Promise<Defect> | Defect): Promise<boolean> {
  const defect = await defectOf(value);
  if (!defect) return false;
  const replaced = await value.replaced();
  if (!replaced || replaced === 'unreadable') return true;
  const before = { ...replaced, name: value.name };
  if (formatToCheck(before) !== formatToCheck(value)) return true;
  const had = await defectOf(before);
  return had !== defect && !(had === 'malformed' && defect === 'comments');
}

type Defect = 'UTF-16' | 'unknown encoding' | 'empty' | 'comments' | 'malformed' | undefined;

function encodingDefect(value: Value): Defect {
  if (!formatToCheck(value)) return undefined;
  if (bomEncoding(value.bytes)?.startsWith('utf-16')) return 'UTF-16';
  return decodeTextFile(value.bytes).problem ? 'unknown encoding' : undefined;
}

/** JSON with comments is a defect of its own, so that a comment in the stable version does not excuse truncation. */
async function syntaxDefect(value: Value): Promise<Defect> {
  if (!(await syntaxProblem(value, false))) return undefined;
  if (isBlank(value.bytes)) return 'empty';
  if (formatToCheck(value) !== 'JSON') return 'malformed';
  const bytes = Buffer.from(withoutComments(decodeTextFile(value.bytes).text));
  return (await syntaxProblem({ ...value, bytes }, false)) ? 'malformed' : 'comments';
}
