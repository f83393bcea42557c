/** Formats canary releases for output. */

import { byline } from '../../base/documents/provenance.js';
import { describeInstant } from '../../base/text/instant.js';
import { verdictWord } from '../../base/text/verdicts.js';
import type { Freeze, Release, ReleaseStep } from '../../client/index.js';
import { counted, escapeControls } from './table.js';

/** Formats a duration, such as "41 s" or "5 min". */
export function formatSpan(ms: number): string {
  const seconds = Math.max(0, Math.round(ms / 1_000));
  if (seconds < 120) return `${seconds} s`;
  return seconds < 7_200 ? `${Math.round(seconds / 60)} min` : `${Math.round(seconds / 3_600)} h`;
}

export function formatStepSize({ count, percent, bake }: ReleaseStep): string {
  if (bake) return 'all consumers';
  return percent ? `${percent}%` : `${count ?? 'all matching consumers'}`;
}

/** Describes whom a step reaches, such as "to 25%" or "to 1 consumer". */
export function formatStepTarget(step: ReleaseStep): string {
  const { count, by, bake, remainingServices } = step;
  if (remainingServices) return 'to one consumer of each remaining service';
  if (bake) return `baking on ${formatStepSize(step)}`;
  return `to ${count ? counted(count, by ? 'consumer group' : 'consumer') : formatStepSize(step)}`;
}

/** Describes the state of a release and the reason for it. */
export function releaseText(release: Release): string {
  const { state, step, steps, judgement } = release;
  const movedBy = byline({ author: release.movedBy, user: release.movedByUser });
  const by = movedBy && ` by ${movedBy}`;
  const reason = release.why && `: ${release.why}`;
  const current = steps[step - 1] ?? {};
  const at = `step ${step} of ${steps.length}, ${formatStepTarget(current)}`;
  if (state === 'FOR_ALL') return promotionText(release);
  if (state === 'TAKEN_BACK')
    return `${release.byGuard ? 'rolled back' : 'aborted'}${by} after ${formatSpan(release.movedAtMs - release.beganAtMs)}${reason}`;
  const trouble =
    judgement && judgement.verdict !== 'GOOD' && judgement.atMs >= release.movedAtMs ? judgement : undefined;
  if (release.awaitsApproval)
    return `${at}, waiting for approval${judgement ? `; ${resultText(release, judgement)}` : ''}`;
  if (state === 'WAITING') {
    const news = trouble && !release.why.includes(trouble.why) ? `; ${resultText(release, trouble)}` : '';
    return `paused${by} at ${at}${reason}${news}`;
  }
  if (!judgement) return release.byHand ? `${at}, manual` : at;
  return `${at}, ${resultText(release, judgement)}`;
}

function promotionText({ byGuard, judgement }: Release): string {
  if (!byGuard || !judgement) return 'promoted';
  // Old stored results name no evidence.
  if (!judgement.services?.length) return judgement.unverified ? 'promoted, unverified' : 'promoted';
  return `promoted${judgement.unverified ? ',' : ':'} ${judgement.why}`;
}

function resultText({ steps, step, suspended }: Release, judgement: NonNullable<Release['judgement']>): string {
  const { verdict, why, goodMs, unverified, services } = judgement;
  if (suspended) return why.startsWith('suspended') ? why : `suspended: ${why}`;
  if (verdict !== 'GOOD') return `${verdictWord(judgement)}: ${why}`;
  const elapsed = `for ${formatSpan(goodMs)} of ${formatSpan(steps[step - 1]?.forMs ?? 0)}`;
  return unverified ? `running ${elapsed}, ${why}` : `healthy ${elapsed}${services?.length ? `: ${why}` : ''}`;
}

export function releaseLine(release: Release): string {
  return `release ${release.id}: ${escapeControls(releaseText(release))}`;
}

export function freezeText({ namespace, untilMs, author, reason }: Freeze): string {
  const until = describeInstant(untilMs, Date.now());
  return escapeControls(`${namespace} is frozen until ${until}${author && ` by ${author}`}: ${reason}`);
}
