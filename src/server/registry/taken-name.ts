/** What services and instances are called that come by a protocol with freer names. */
import { createHash } from 'node:crypto';
import { limits } from '../../base/limits.js';

const plainName = new RegExp(`^[A-Za-z0-9][A-Za-z0-9._-]{0,${limits.nameLength - 1}}$`);
const madeUp = 'x--';
const readableLength = 80;

/** A name that Quorate takes, the same for the same text: the text itself wherever that can be. */
export function takenName(text: string): string {
  if (plainName.test(text) && !text.startsWith(madeUp)) return text;
  const readable = text.replace(/[^A-Za-z0-9]+/g, '-').slice(0, readableLength);
  return `${madeUp}${readable}-${createHash('sha256').update(text).digest('hex').slice(0, 16)}`;
}
