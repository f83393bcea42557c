/** A freeze is deliberate, so no check fails. It does explain why changes are rejected. */
import type { Freeze } from '../../client/index.js';
import { freezeText } from '../../terminal/output/release-text.js';
import { type Finding, finding } from './findings.js';

const note = 'a freeze rejects changes until it ends, or an administrator runs "quorate config unfreeze NAMESPACE"';

export function noteFreezes(freezes: readonly Freeze[] = []): Finding[] {
  return freezes.map((freeze) => ({ ...finding('freezes', 'cluster', 'ok', freezeText(freeze)), note }));
}
