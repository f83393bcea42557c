import { useEffect, useMemo, useState } from 'preact/hooks';
import type { ApiError } from '../data/api.js';
import { useDebounced } from '../data/use-debounced.js';
import { useChecksSyntax } from '../rules/use-rules.js';
import type { Content } from './content.js';
import type { Draft } from './drafts.js';
import { sizeProblem } from './files.js';
import { markerLine } from './merge.js';
import { type Format, formatOf, type Parser, parserOf } from './syntax.js';
import { exists } from './versions.js';

/** Texts longer than this are checked and compared when typing pauses instead of on every keystroke. */
const longText = 20_000;
export const pauseMs = 500;
/** The formats whose syntax errors prevent publishing. Applications differ in what they accept in the others. */
const strictFormats: readonly Format[] = ['JSON', 'YAML', 'TOML'];

export interface Validation {
  /** Only `invalid` and `pending` prevent a review. `rejected` is a member's result, which the review checks again. */
  readonly state: 'valid' | 'invalid' | 'pending' | 'warning' | 'rejected';
  readonly text: string;
  /** The line of the error, counting from 1. */
  readonly line?: number | undefined;
  /** The error without its location. */
  readonly problem?: string;
}

/** Returns a short text at once, and a long one after typing has paused. */
export function useSettled(text: string): string {
  const paused = useDebounced(text, pauseMs);
  return text.length <= longText ? text : paused;
}

/**
 * Validates the content's size and syntax. Returns undefined if there is nothing to check.
 * @param isLenient makes a syntax error a warning in every format
 */
export function useValidation(
  { text, bytes }: Content,
  format: Format | undefined,
  isLenient = false,
): Validation | undefined {
  const loaded = useParser(format);
  const isDue = useSettled(text ?? '') === text;
  return useMemo((): Validation | undefined => {
    const tooLarge = sizeProblem('The content', bytes.length);
    if (tooLarge) return { state: 'invalid', text: tooLarge };
    const unresolved = unresolvedConflict(text);
    if (unresolved) return unresolved;
    if (!format) return undefined;
    const isStrict = strictFormats.includes(format);
    if (text === undefined)
      return isStrict ? { state: 'invalid', text: `Invalid ${format}: save the file as UTF-8` } : undefined;
    if (!loaded || !isDue) return isStrict ? { state: 'pending', text: `checking ${format}` } : undefined;
    if (!loaded.parser) return { state: 'warning', text: `not checked: cannot load the ${format} parser` };
    if (text === '' && format === 'JSON') return { state: 'pending', text: 'no JSON yet' };
    if (!loaded.parser.check || (text === '' && !isStrict)) return undefined;
    return syntaxVerdict(text, format, loaded.parser, isStrict && !isLenient);
  }, [bytes, format, loaded, isDue, isLenient]);
}

/** Markers can be valid text, in a properties file for example, so no parser would stop them. */
export function unresolvedConflict(text = ''): Validation | undefined {
  const line = markerLine(text);
  if (line === undefined) return undefined;
  const problem = 'resolve this conflict, and remove its markers';
  return { state: 'invalid', text: `Line ${line}: ${problem}`, line, problem };
}

function syntaxVerdict(text: string, format: Format, parser: Parser, isStrict: boolean): Validation {
  const first = parser.check?.(text);
  if (!first) {
    const [warning] = parser.warnings?.(text) ?? [];
    if (!warning) return { state: 'valid', text: `valid ${format}` };
    const { line, message: problem } = warning;
    return { state: 'warning', text: `Line ${line} has ${problem}`, line, problem };
  }
  // A tolerated comment must not hide a real mistake.
  const other = !isStrict && parser.withoutExtensions && parser.check?.(parser.withoutExtensions(text));
  const { line, message: problem } = other || first;
  return {
    state: isStrict ? 'invalid' : 'warning',
    text: `Invalid ${format}, line ${line}: ${problem}`,
    line,
    problem,
  };
}

/** If the stored version does not parse either, its application may accept a dialect, such as JSON with comments. */
export function useDraftValidation({ name, base, content, contentType }: Draft): Validation | undefined {
  const format = content.hidden ? undefined : formatOf(name.key, contentType);
  const parser = useParser(format)?.parser;
  const stored = base && exists(base) && !base.own && !base.content.hidden ? base.content.text : undefined;
  const wasMalformed = useMemo(() => stored !== undefined && parser?.check?.(stored) !== undefined, [stored, parser]);
  const checksSyntax = useChecksSyntax(wasMalformed ? name.namespace : undefined);
  return useValidation(content, format, wasMalformed && !checksSyntax);
}

/**
 * Describes a member's validation error, with the line of the offending value.
 * @param pointer the value's JSON Pointer, if it is in this text
 */
export function useRejection(
  { text = '' }: Content,
  format: Format | undefined,
  error: ApiError | undefined,
  pointer: string | undefined,
): Validation | undefined {
  // A member validates text without a format as JSON.
  const parser = useParser(error && (format ?? 'JSON'))?.parser;
  return useMemo(() => {
    if (!error) return undefined;
    const { message } = error;
    const lines = (pointer !== undefined && parser?.locate?.(text, pointer)) || [];
    return {
      state: 'rejected',
      text: lines.length > 0 ? `Line ${lines.join(' or ')}: ${message}` : message,
      // The documents of a YAML stream, and Spring's profiles, can each define the value.
      line: lines.length === 1 ? lines[0] : undefined,
      problem: message.replace(/^.*?: /, ''),
    };
  }, [error, parser]);
}

/** Returns the reason why the draft cannot be reviewed yet, if any. */
export function blockingReason(verdict: Validation | undefined): string | undefined {
  return verdict?.state === 'invalid' || verdict?.state === 'pending' ? verdict.text : undefined;
}

/** Returns undefined while the parser is loading, and no `parser` if it cannot be loaded. */
export function useParser(format: Format | undefined) {
  const [loaded, setLoaded] = useState<{ format: Format; parser?: Parser }>();
  useEffect(() => {
    if (!format) return;
    parserOf(format).then(
      (parser) => setLoaded({ format, parser }),
      () => setLoaded({ format }),
    );
  }, [format]);
  return loaded?.format === format ? loaded : undefined;
}
