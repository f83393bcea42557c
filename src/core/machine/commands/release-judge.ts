/** One round of canary analysis. The leader submits it, and the state machine keeps the timers, which so survive it. */
import { MEMBER } from '../../../base/ids.js';
import { need } from '../../model/grant.js';
import { message } from '../../model/messages/message.js';
import type { Decision } from '../../model/releases/analysis.js';
import type { Evidence } from '../../model/releases/legacy-analysis.js';
import { isOpen, type Pins, type Release, type Step } from '../../model/releases/release.js';
import { undoOfPublication } from '../changes/undo-rules.js';
import { failure, levelTooLow } from '../failure.js';
import { freezeError, scopes } from '../gate.js';
import type { Parts } from '../parts.js';
import { applyDecision, applyEvidence, refillMove } from '../releases/analysis.js';
import { replaySince } from '../replay-levels.js';
import { asJson, type CommandType } from './command-type.js';

/** Stored in the log as JSON, so the field names are part of the log format. */
export interface ReleaseJudgeCommand {
  readonly kind: 'releaseJudge';
  readonly namespace: string;
  readonly id: number;
  /**
   * The release's last transition (`movedAt`) and analysis number when the leader started collecting measurements. They
   * fence off late commands and duplicates from two leaders.
   */
  readonly movedAt: number;
  readonly round: number;
  /** A release with canary analysis has a decision, or else evidence for the older rules. */
  readonly decision?: Decision | undefined;
  readonly evidence?: Evidence | undefined;
  /** Selects more canaries for the current step, because some have left or the service has scaled out. */
  readonly limit?: number | undefined;
  readonly pins?: Pins | undefined;
  /** The consumer selection for the next step. Undefined if the next step is not due yet. */
  readonly nextLimit?: number | undefined;
  readonly nextPins?: Pins | undefined;
  readonly inserted?: Step | undefined;
  /** True if the current step still has canaries. Adding more then does not restart the step's timer. */
  readonly hasCanaries?: boolean | undefined;
}

export const releaseJudge: CommandType<'releaseJudge', ReleaseJudgeCommand> = {
  ...asJson,
  scope: scopes.waits,
  timeline: { entries: ['document', 'release'], omits: ['housekeeping'] },
  undo: undoOfPublication,
  apply(parts, command) {
    if (parts.level < replaySince.canaryAnalysis) return levelTooLow('the guard needs all members to know it');
    if (parts.principal !== MEMBER) return failure('PERMISSION_DENIED', message('analysisDenied'));
    const release = parts.releases.get(command.namespace, command.id);
    if (!release || !isCurrent(parts, release, command))
      return failure('RELEASE_MOVED', message('releaseMoved', command.id));
    const { decision, evidence, limit, pins, hasCanaries = false, nextLimit, nextPins, inserted } = command;
    const isRetry = decision?.action?.kind === 'resume' || decision?.action?.kind === 'retry';
    const frozen = isRetry && parts.level >= replaySince.frozenRetries ? freezeError(parts, [release]) : undefined;
    if (frozen) return frozen;
    const selections = {
      more: limit === undefined ? undefined : { limit, pins },
      hasCanaries,
      next: nextLimit === undefined ? undefined : { limit: nextLimit, pins: nextPins, inserted },
    };
    if (decision) applyDecision(parts, release, decision, selections);
    else if (evidence && release.guard) applyEvidence(parts, release, release.guard, evidence, selections);
    else refillMove(parts, release, selections)?.run();
    parts.keys.commit();
    return { kind: 'configPublish', versions: [] };
  },
  missingPermission: () => need.admin,
  // A bad release must be rolled back even when the store is over quota.
  growth: () => 'none',
};

function isCurrent({ releases }: Parts, release: Release, { movedAt, round, decision }: ReleaseJudgeCommand): boolean {
  if (!(decision ? isOpen(release) : release.state === 'RUNNING') || release.movedAt !== movedAt) return false;
  return (releases.analysisResultOf(release)?.round ?? 0) === round;
}
