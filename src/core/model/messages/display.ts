import { catalog } from './catalog.js';
import { format, nested } from './message.js';
import { reword } from './reword.js';

const templates = new Map(Object.entries({ ...catalog, legacy: (text: unknown) => reword(String(text)) }));

/**
 * Formats a stored message for a client or a log. The wording may differ between versions, so the state machine must
 * never call this.
 */
export function displayText(stored: string): string {
  return format(nested(stored), templates);
}
