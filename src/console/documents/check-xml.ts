import { checkXml } from '../../base/formats/xml.js';
import { problemOf } from './positions.js';

export function check(text: string) {
  return problemOf(() => checkXml(text));
}
