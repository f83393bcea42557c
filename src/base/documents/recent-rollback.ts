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

interface Step {
  readonly namespace: string;
  readonly name: string;
  readonly toVersion?: number | undefined;
  readonly blocked?: string | undefined;
  readonly recentRollback?: string | undefined;
}

/** Returns why a rollback without a target is rejected, if its steps would undo a recent undo of the document. */
export function repeatedRollback(
  { namespace, key }: { readonly namespace: string; readonly key: string },
  steps: readonly Step[],
): string | undefined {
  const step = steps.find((each) => each.namespace === namespace && each.name === key && each.recentRollback);
  if (!step?.toVersion || step.blocked) return undefined;
  const name = `${namespace}/${key}`;
  return `${name}: ${step.recentRollback}; to restore version ${step.toVersion} anyway, run "quorate config rollback ${name} --to ${step.toVersion}"`;
}

export function signatureOf(signed: Signed): string {
  return `by ${byline(signed) || 'an anonymous user'} at ${formatInstant(signed.publishedAtMs)}`;
}
