/**
 * Maps service and instance names from protocols with looser naming rules to valid Quorate names. The state machine
 * uses the mapping too, so a change needs a feature level.
 */

import { limits } from '../../base/limits.js';
import { sha256 } from './digest.js';

const plainName = new RegExp(`^[A-Za-z0-9][A-Za-z0-9._-]{0,${limits.nameLength - 1}}$`);
const generatedPrefix = 'x--';
const readableLength = 80;
const generatedName = new RegExp(`^${generatedPrefix}[A-Za-z0-9-]{0,${readableLength}}-[0-9a-f]{16}$`);

/**
 * Returns a valid name, deterministically. Text that is already valid is returned unchanged, unless it starts with
 * `x--`.
 */
export function sanitizeName(text: string): string {
  if (plainName.test(text) && !text.startsWith(generatedPrefix)) return text;
  const readable = text.replace(/[^A-Za-z0-9]+/g, '-').slice(0, readableLength);
  return `${generatedPrefix}${readable}-${sha256(text).slice(0, 16)}`;
}

/** Whether a name has the form that sanitizeName generates. */
export function isSanitized(name: string): boolean {
  return generatedName.test(name);
}
