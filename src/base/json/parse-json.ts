/**
 * Returns undefined if the text is not valid JSON. The parser's error is dropped on purpose: its message quotes the
 * text, which may hold a secret.
 */
export function parseJson(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}

/** Returns undefined if the text is valid JSON. The message may quote the text. */
export function syntaxProblemIn(text: string): { readonly line: number; readonly message: string } | undefined {
  const error = syntaxErrorIn(text);
  if (error === undefined) return undefined;
  const [, message = error, position] = /^(.*?)(?: in JSON)? at position (\d+)/s.exec(error) ?? [];
  const offset = position === undefined ? unexpectedTokenIn(text) : Number(position);
  return { line: text.slice(0, offset).split('\n').length, message };
}

/** V8 gives no position for an unexpected token, so this bisects for the shortest prefix that has one. */
function unexpectedTokenIn(text: string): number {
  let [low, high] = [0, text.trimEnd().length];
  while (low < high) {
    const middle = (low + high) >> 1;
    if (syntaxErrorIn(text.slice(0, middle + 1))?.startsWith('Unexpected token')) high = middle;
    else low = middle + 1;
  }
  return low;
}

function syntaxErrorIn(text: string): string | undefined {
  try {
    JSON.parse(text);
    return undefined;
  } catch (error) {
    if (error instanceof SyntaxError) return error.message;
    throw error;
  }
}
