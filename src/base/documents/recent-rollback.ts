/** Two people often answer one alert. The second must learn of the first one's rollback before replacing it. */
import { formatInstant } from '../text/instant.js';
import { byline, type Provenance } from './provenance.js';

export const RECENT_ROLLBACK_MS = 3_600_000;

interface Signed extends Provenance {
  readonly author: string;
  readonly publishedAtMs: number;
}

/** Returns undefined unless the version is a recent rollback. */
export function recentRollbackText(current: Signed & { readonly version: number }, nowMs: number): string | undefined {
  if (!current.rollbackTo || nowMs - current.publishedAtMs > RECENT_ROLLBACK_MS) return undefined;
  return `version ${current.version} is already a rollback to version ${current.rollbackTo}, ${signatureOf(current)}`;
}

export function signatureOf(signed: Signed): string {
  return `by ${byline(signed) || 'an anonymous user'} at ${formatInstant(signed.publishedAtMs)}`;
}
