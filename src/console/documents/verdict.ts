import { useEffect, useMemo, useState } from 'preact/hooks';
import { useDebounced } from '../data/use-debounced.js';
import type { Content } from './content.js';
import { linesOf } from './edits.js';
import { sizeProblem } from './files.js';
import { type Check, checkOf, type Format } from './syntax.js';

/** A text with more characters is checked when the typing pauses, and not with every key. */
const longText = 20_000;
const pauseMs = 500;

export interface Verdict {
  readonly state: 'valid' | 'invalid' | 'pending' | 'unchecked';
  readonly text: string;
  /** Of the mistake, from 1. */
  readonly line?: number;
}

/** Whether this may be published. Undefined: there is nothing to check. */
export function useVerdict({ text, bytes }: Content, format: Format | undefined): Verdict | undefined {
  const parser = useParser(format);
  const paused = useDebounced(text ?? '', pauseMs);
  const isDue = text === paused || (text ?? '').length <= longText;
  return useMemo((): Verdict | undefined => {
    const tooLarge = sizeProblem('This', bytes.length);
    if (tooLarge) return { state: 'invalid', text: tooLarge };
    if (!format) return undefined;
    if (text === undefined) return { state: 'invalid', text: `Not valid ${format}: save the file as UTF-8` };
    if (parser?.format !== format || !isDue) return { state: 'pending', text: `checking the ${format}` };
    if (!parser.check) return { state: 'unchecked', text: `not checked: the parser of ${format} could not be loaded` };
    if (text === '' && format === 'JSON') return { state: 'pending', text: 'no JSON yet' };
    const mistake = parser.check(text);
    if (!mistake) return { state: 'valid', text: `valid ${format}` };
    const line = linesOf(text.slice(0, mistake.offset)).length;
    return { state: 'invalid', text: `Not valid ${format}, line ${line}: ${mistake.message}`, line };
  }, [bytes, format, parser, isDue]);
}

/** Why there can be no review. */
export function objection(verdict: Verdict | undefined): string | undefined {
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
