import { useEffect, useMemo, useState } from 'preact/hooks';
import { useDebounced } from '../data/use-debounced.js';
import type { Content } from './content.js';
import { linesOf } from './edits.js';
import { sizeProblem } from './files.js';
import { type Check, checkOf, type Format } from './syntax.js';

/** Texts longer than this are checked when typing pauses instead of on every keystroke. */
const longText = 20_000;
const pauseMs = 500;

export interface Validation {
  readonly state: 'valid' | 'invalid' | 'pending' | 'unchecked';
  readonly text: string;
  /** The line of the error, counting from 1. */
  readonly line?: number;
}

/** Validates the content's size and syntax. Returns undefined if there is nothing to check. */
export function useValidation({ text, bytes }: Content, format: Format | undefined): Validation | undefined {
  const parser = useParser(format);
  const paused = useDebounced(text ?? '', pauseMs);
  const isDue = text === paused || (text ?? '').length <= longText;
  return useMemo((): Validation | undefined => {
    const tooLarge = sizeProblem('The content', bytes.length);
    if (tooLarge) return { state: 'invalid', text: tooLarge };
    if (!format) return undefined;
    if (text === undefined) return { state: 'invalid', text: `Invalid ${format}: save the file as UTF-8` };
    if (parser?.format !== format || !isDue) return { state: 'pending', text: `checking ${format}` };
    if (!parser.check) return { state: 'unchecked', text: `not checked: cannot load the ${format} parser` };
    if (text === '' && format === 'JSON') return { state: 'pending', text: 'no JSON yet' };
    const mistake = parser.check(text);
    if (!mistake) return { state: 'valid', text: `valid ${format}` };
    const line = linesOf(text.slice(0, mistake.offset)).length;
    return { state: 'invalid', text: `Invalid ${format}, line ${line}: ${mistake.message}`, line };
  }, [bytes, format, parser, isDue]);
}

/** Returns the reason why the draft cannot be reviewed yet, if any. */
export function blockingReason(verdict: Validation | undefined): string | undefined {
  return verdict?.state === 'invalid' || verdict?.state === 'pending' ? verdict.text : undefined;
}

function useParser(format: Format | undefined) {
  const [parser, setParser] = useState<{ format: Format; check?: Check }>();
  useEffect(() => {
    if (!format) return;
    checkOf(format).then(
      (check) => setParser({ format, check }),
      () => setParser({ format }),
    );
  }, [format]);
  return parser;
}
