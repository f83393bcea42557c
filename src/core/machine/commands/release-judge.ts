/**
 * Canary analysis. The leader submits measurements and the state machine decides, so progress survives a leader change.
 *
 * The reasons and messages in this file are stored in replicated state and must stay byte for byte.
 */
import { MEMBER, NO_LEASE } from '../../../base/ids.js';
import { since } from '../../../base/levels.js';
import {
  type Evidence,
  isRefused,
  type Judgement,
  judgementKey,
  keepBaseline,
  weigh,
} from '../../model/canary-analysis.js';
import { need } from '../../model/grant.js';
import { currentStep, type Guard, type Pins, type Release } from '../../model/release.js';
import { BAD_JUDGEMENTS, JUDGED_GAP_MS, UNSURE_MS } from '../bounds.js';
import { goOn, hold, isRefill, type Mover, refill, takeBack } from '../config/release-moves.js';
import { failure } from '../failure.js';
import type { Parts } from '../parts.js';
import { asJson, type CommandType } from './command-type.js';

/** Stored in the log as JSON, so the field names are part of the log format. */
export interface ReleaseJudgeCommand {
  readonly kind: 'releaseJudge';
  readonly namespace: string;
  readonly id: number;
  /**
   * The release's `movedAt` and analysis round when the leader started collecting. They fence off late commands and
   * duplicates from two leaders.
   */
  readonly movedAt: number;
  readonly round: number;
  /** The collected measurements. Undefined if the release has no canary analysis. */
  readonly evidence?: Evidence | undefined;
  /** A selection that refills the current step. */
  readonly limit?: number | undefined;
  readonly pins?: Pins | undefined;
  /** The consumer selection for the next step. Undefined if the next step is not due yet. */
  readonly nextLimit?: number | undefined;
  readonly nextPins?: Pins | undefined;
  /** True if the step still has canaries, in which case a refill does not restart the step's timer. */
  readonly hasCanaries?: boolean | undefined;
}

export const releaseJudge: CommandType<'releaseJudge', ReleaseJudgeCommand> = {
  ...asJson,
  apply(parts, command) {
    if (parts.level < since.releaseGuard) return failure('LEVEL_NOT_KNOWN', 'the guard needs all members to know it');
    if (parts.principal !== MEMBER)
      return failure('PERMISSION_DENIED', 'only cluster members can submit canary analysis results');
    const release = parts.releases.get(command.namespace, command.id);
    if (!release || !isCurrent(parts, release, command))
      return failure('RELEASE_MOVED', `release ${command.id} has moved since its consumers were counted`);
    const hasMoved = judge(parts, release, command);
    const { limit, pins, hasCanaries } = command;
    if (!hasMoved && limit !== undefined)
      refill(parts, release, { limit, pins }, byGuard(hasCanaries ? 'the step had too few canaries' : 'nobody had it'));
    parts.keys.commit();
    return { kind: 'configPublish', versions: [] };
  },
  lacks: () => need.admin,
  // A bad release must be rolled back even when the store is over quota.
  growth: () => 'none',
};

function isCurrent({ releases }: Parts, release: Release, { movedAt, round }: ReleaseJudgeCommand): boolean {
  if (release.state !== 'RUNNING' || release.movedAt !== movedAt) return false;
  return (releases.judgementOf(release)?.round ?? 0) === round;
}

/** Records the analysis result and acts on it. Returns true if the release advanced, paused or rolled back. */
function judge(parts: Parts, release: Release, command: ReleaseJudgeCommand): boolean {
  const { evidence, limit, pins, nextLimit, nextPins, hasCanaries } = command;
  const { guard, steps } = release;
  if (!guard || !evidence) return false;
  const judgement = nextJudgement(parts, release, evidence, guard);
  const { verdict, why, badInRow, goodMs, unsureMs } = judgement;
  const isOver = verdict === 'GOOD' && goodMs >= Math.max(steps[currentStep(release)]?.forMs ?? 0, evidence.leastMs);
  let move: (() => void) | undefined;
  if (badInRow >= BAD_JUDGEMENTS || isRefused(evidence, guard)) move = () => takeBack(parts, release, byGuard(why));
  else if (unsureMs >= UNSURE_MS) move = () => hold(parts, release, byGuard(`the guard cannot tell: ${why}`));
  else if (isOver && nextLimit !== undefined)
    move = () => goOn(parts, release, { limit: nextLimit, pins: nextPins }, byGuard(why));
  const keepsTime = !move && release.pinned && hasCanaries && limit !== undefined && isRefill(release, { limit, pins });
  const record = keepsTime ? { ...judgement, movedAt: parts.keys.revision + 1 } : judgement;
  parts.keys.put(judgementKey(release), Buffer.from(JSON.stringify(record)), NO_LEASE);
  move?.();
  return move !== undefined;
}

function nextJudgement(
  { releases, clock, wallMs }: Parts,
  release: Release,
  evidence: Evidence,
  guard: Guard,
): Judgement {
  const last = releases.judgementOf(release);
  const timed = last?.movedAt === release.movedAt ? last : undefined;
  const baseline =
    release.pinned && evidence.baseline && keepBaseline(last?.baseline, evidence.baseline, currentStep(release));
  const { verdict, why } = weigh({ ...evidence, baseline }, guard);
  const passedMs = timed?.verdict === verdict ? Math.min(clock - timed.clock, JUDGED_GAP_MS) : 0;
  return {
    round: (last?.round ?? 0) + 1,
    movedAt: release.movedAt,
    verdict,
    why,
    chosen: evidence.chosen,
    rest: evidence.rest,
    badInRow: verdict === 'GOOD' ? 0 : (last?.badInRow ?? 0) + (verdict === 'BAD' ? 1 : 0),
    goodMs: (timed?.goodMs ?? 0) + (verdict === 'GOOD' ? passedMs : 0),
    unsureMs: verdict === 'UNSURE' ? (timed?.unsureMs ?? 0) + passedMs : 0,
    clock,
    atMs: wallMs,
    baseline,
  };
}

function byGuard(why: string): Mover {
  return { movedBy: '', byGuard: true, why };
}
