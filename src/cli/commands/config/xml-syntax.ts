import { parseXml, XmlError } from '@rgrove/parse-xml';
import { Malformed } from '../../../base/formats/tree.js';

/** @throws Malformed */
export function checkXml(text: string): void {
  try {
    parseXml(text, { ignoreUndefinedEntities: text.includes('<!DOCTYPE') });
  } catch (error) {
    if (error instanceof RangeError) throw new Malformed('is nested too deeply to be checked');
    if (!(error instanceof XmlError)) throw error;
    throw new Malformed(`is not XML in line ${error.line}`, error.message.split(' (line ')[0]);
  }
}
