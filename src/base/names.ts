import { limits } from './limits.js';

const namePattern = /^[A-Za-z0-9][A-Za-z0-9._-]*$/;

/** Whether the text is a valid name for a namespace, service or instance. */
export function isName(value: string): boolean {
  return value.length <= limits.nameLength && namePattern.test(value);
}
