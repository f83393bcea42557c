import { parseXml, XmlError } from '@rgrove/parse-xml';
import { Malformed } from './tree.js';

/** @throws Malformed */
export function checkXml(text: string): void {
  try {
    parseXml(text, { ignoreUndefinedEntities: text.includes('<!DOCTYPE') });
  } catch (error) {
    if (error instanceof RangeError) throw new Malformed('is nested too deeply to be checked');
    if (!(error instanceof XmlError)) throw error;
    const [message = ''] = error.message.split(' (line ');
    throw new Malformed(`is not XML in line ${error.line}`, message, { line: error.line, message });
  }
}
