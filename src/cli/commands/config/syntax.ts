import { contentTypeFor } from '../../../base/content-type.js';
import { readPeopleText } from '../../../base/people-text.js';
import { escapeControls } from '../../table.js';
import type { Terminal } from '../../terminal.js';

export function syntaxProblem(value: Uint8Array, contentType: string): string | undefined {
  try {
    if (/[/+]json\s*(?:;|$)/i.test(contentType)) JSON.parse(readPeopleText(value).text);
    return undefined;
  } catch (error) {
    return `this is not JSON: ${escapeControls((error as Error).message)}`;
  }
}

/** For a person alone: the parser quotes from the value, which may be secret. Without a type the name decides. */
export function warnOfSyntax(
  name: string,
  value: Uint8Array,
  contentType: string | undefined,
  terminal: Terminal,
): void {
  const problem = terminal.interactive && syntaxProblem(value, contentType || contentTypeFor(name));
  if (problem) terminal.complain(`warning: ${escapeControls(name)}: ${problem}`);
}
