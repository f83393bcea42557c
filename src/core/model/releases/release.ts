/**
 * A canary release is a set of changes in one namespace that goes to some consumers first and is then promoted or
 * aborted. It is stored as JSON at `/quorate/release/{namespace}/{id, 16 digits}`. Its content is in history records
 * that carry its id. The documents themselves do not change until the release is promoted.
 */

import { decodeJson } from '../../../base/bytes.js';
import type { SideEffect } from '../../../base/documents/side-effects.js';
import type { Key } from '../../../base/ids.js';
import type { Authorship } from '../authorship.js';
import { bakeOnlyLabel, consumerName } from '../consumer.js';
import { keyOfExpression, type Metadata, metadataFilter } from '../expression.js';

export const RELEASE_ROOT = '/quorate/release/';
const ID_DIGITS = 16;

/**
 * The highest selection hash. Each consumer has a 48-bit selection hash (its "place"), and a release selects consumers
 * up to a limit, so this limit selects all of them.
 */
export const MAX_RANK = 2 ** 48 - 1;
/** A selection hash limit below every hash, so that a release selects no consumers. */
export const NO_RANK = -1;

/** WAITING means paused until an operator acts, FOR_ALL means promoted, and TAKEN_BACK means aborted or rolled back. */
export type ReleaseState = 'RUNNING' | 'WAITING' | 'FOR_ALL' | 'TAKEN_BACK';

/** The consumers that a step targets. All given conditions must match. With no conditions, every consumer matches. */
export interface Audience {
  /** Service names in the form `{namespace}/{service}`. */
  readonly services: readonly string[];
  readonly zones: readonly string[];
  readonly versions: readonly string[];
  /**
   * Selector expressions (expression.ts) over labels. `zone`, `version`, `instance` and `@name` are available as
   * implicit labels.
   */
  readonly expressions: readonly string[];
}

export interface Step {
  readonly who: Audience;
  /**
   * Only one of `count` and `percent` may be nonzero. If both are 0, the step selects every consumer that it targets.
   */
  readonly count: number;
  readonly percent: number;
  /**
   * The consumer attribute (see `attributesOf`) that is hashed to select canaries. If empty, the consumer's name is
   * used.
   */
  readonly by: string;
  /** How long the analysis must be healthy before the release advances. 0 without canary analysis. */
  readonly forMs: number;
  /** Marks the bake time: a final step that includes every consumer. */
  readonly bake?: true;
  /** Marks the step that is added to give a canary to each service that has had none. */
  readonly remainingServices?: true;
  /** After this step, the release waits for a person to advance it. */
  readonly approval?: true;
}

/**
 * Changes to the list of selection hashes that a release names (pins) as canaries. Unlike a hash limit, the list admits
 * no consumers that start later.
 */
export interface Pins {
  readonly added: readonly number[];
  /** Canaries that were replaced, and get the stable version from now on. */
  readonly removed: readonly number[];
  /** Canaries that have been away for long. They no longer count toward the step, but get the release if they return. */
  readonly vacated?: readonly number[] | undefined;
}

/** Selects as canaries the consumers targeted by a step whose selection hash is listed in `pins` or at most `limit`. */
export interface CanarySelection {
  readonly limit: number;
  readonly pins?: Pins | undefined;
}

/** A selection of canaries that applies from `revision` on. */
export interface CanaryAdmission extends CanarySelection {
  readonly step: number;
  readonly revision: number;
}

/** Takes a release away from canaries without ending it. All values but `rank` are revisions. */
export interface Suspensions {
  readonly changedAt: number;
  /** Set while no consumer has the release. */
  readonly suspendedAt?: number | undefined;
  readonly resumedAt?: number | undefined;
  /** Single canaries, by the selection hash of their name. */
  readonly withdrawn: readonly { readonly rank: number; readonly at: number; readonly retriedAt?: number }[];
}

export interface ReleasedVersion {
  readonly key: string;
  readonly version: number;
  /** The stable version when the release started, which may be a deletion, or 0 if there was none. */
  readonly base: number;
  /** The last revision at which an earlier release based on the same stable version was aborted, or 0 if none was. */
  readonly takenBackAt: number;
  /** Set if the document is in the release only because one of its layers is. */
  readonly derived?: true;
}

export interface AnalysisSettings {
  /** The number of canaries that may reject the release without triggering a rollback. */
  readonly acceptRefusals: number;
  /** PromQL conditions that must hold. The leader evaluates them. */
  readonly conditions?: readonly string[] | undefined;
  /** Intended degradations, which do not count against the release. */
  readonly tolerate?: readonly SideEffect[] | undefined;
}

export interface Release {
  readonly namespace: string;
  /** The revision at which the release started. */
  readonly id: number;
  readonly versions: readonly ReleasedVersion[];
  readonly steps: readonly Step[];
  /** The history of canary selections. An entry is appended for each step, and whenever a step gets more canaries. */
  readonly admissions: readonly CanaryAdmission[];
  /**
   * True if the release can list (pin) its canaries individually. Set from feature level `canaryAccuracy` on. Older
   * releases select only by limits and labels, and have no baseline.
   */
  readonly pinned?: true;
  /** The name is part of the stored format. */
  readonly undo?: Suspensions | undefined;
  /** Set while the release is WAITING because its step needs approval. */
  readonly awaitsApproval?: true | undefined;
  /** Mixed into every consumer's selection hash, so that different releases pick different canaries. */
  readonly salt: string;
  /** The canary analysis settings, or undefined for a manual release. */
  readonly guard: AnalysisSettings | undefined;
  readonly author: string;
  readonly comment: string;
  readonly beganAtMs: number;
  readonly state: ReleaseState;
  /** The last transition: its revision, wall-clock time, author and reason. */
  readonly movedAt: number;
  readonly movedAtMs: number;
  readonly movedBy: string;
  readonly byGuard: boolean;
  readonly why: string;
  /** The authenticated users behind `author` and `movedBy`, and the Git commit. See Provenance. */
  readonly user?: string | undefined;
  readonly movedByUser?: string | undefined;
  readonly commit?: string | undefined;
  /** The credentials that started or proposed the release. Absent below feature level 22. */
  readonly madeBy?: Authorship;
}

export function releasePrefix(namespace: string): Key {
  return `${RELEASE_ROOT}${namespace}/` as Key;
}

/** Returns the key suffix that all records of a release share. */
export function releasePath(namespace: string, id: number): string {
  return `${namespace}/${String(id).padStart(ID_DIGITS, '0')}`;
}

export function releaseKey(namespace: string, id: number): Key {
  return `${RELEASE_ROOT}${releasePath(namespace, id)}` as Key;
}

export function releaseRecord(release: Release): Uint8Array {
  return Buffer.from(JSON.stringify(release));
}

export function parseRelease(record: Uint8Array): Release {
  return decodeJson<Release>(record);
}

/** Returns true if the release is running or paused. */
export function isOpen({ state }: Release): boolean {
  return state === 'RUNNING' || state === 'WAITING';
}

/** Returns the zero-based index of the current step. */
export function currentStep({ admissions }: Release): number {
  return admissions.at(-1)?.step ?? 0;
}

/** Returns the revision at which the current step started. */
export function stepStart(release: Release): number {
  const index = currentStep(release);
  return release.admissions.find(({ step }) => step === index)?.revision ?? release.id;
}

export function isSuspended(release: Release): boolean {
  return isOpen(release) && release.undo?.suspendedAt !== undefined;
}

/** Returns the revision at which the current step started, or started over after a suspension. */
export function attemptStart(release: Release): number {
  return Math.max(stepStart(release), release.undo?.resumedAt ?? 0);
}

/** Returns the last revision that changed which consumers have the release. */
export function lastDelivery({ admissions, undo }: Release): number {
  return Math.max(admissions.at(-1)?.revision ?? 0, undo?.changedAt ?? 0);
}

export function isBaking(release: Release): boolean {
  return release.steps[currentStep(release)]?.bake === true;
}

export function currentLimit({ admissions }: Release): number {
  return admissions.at(-1)?.limit ?? NO_RANK;
}

/** The attributes of a consumer that canary selection uses. */
export interface CanaryCandidate {
  readonly name: string;
  readonly service: string;
  readonly instance: string;
  readonly zone: string;
  readonly version: string;
  readonly labels: Metadata;
}

const audienceFilters = new WeakMap<Audience, (candidate: CanaryCandidate) => boolean>();

export function inAudience(who: Audience, candidate: CanaryCandidate): boolean {
  let filter = audienceFilters.get(who);
  if (filter === undefined) {
    filter = audienceFilter(who);
    audienceFilters.set(who, filter);
  }
  return filter(candidate);
}

function audienceFilter({ services, zones, versions, expressions }: Audience): (candidate: CanaryCandidate) => boolean {
  const conditions = expressions.map((expression) => metadataFilter(expression, 'expressions'));
  const among = (list: readonly string[], value: string) => list.length === 0 || list.includes(value);
  return (candidate) =>
    among(services, candidate.service) &&
    among(zones, candidate.zone) &&
    among(versions, candidate.version) &&
    conditions.every((matches) => matches(attributesOf(candidate)));
}

/** The attribute that holds the consumer's name. The `@` keeps it apart from the labels that consumers already have. */
export const NAME_ATTRIBUTE = '@name';

/** Returns the attributes that expressions and `by` can refer to. */
export function attributesOf(candidate: CanaryCandidate): Metadata {
  const { zone, version, instance, labels } = candidate;
  return {
    ...(zone && { zone }),
    ...(version && { version }),
    ...(instance && { instance }),
    ...labels,
    [NAME_ATTRIBUTE]: consumerName(candidate),
  };
}

/** Returns the names of the attributes that a step's expressions and `by` refer to. */
export function attributesUsedBy({ who, by }: Pick<Step, 'who' | 'by'>): string[] {
  return [by, ...who.expressions.map(keyOfExpression)].filter(Boolean);
}

export interface CanaryEnrollment {
  /** The revision at which the consumer joined the release. */
  readonly enteredAt?: number;
  /** The revision at which the consumer was replaced as a canary, unless it has been selected again. */
  readonly removedAt?: number;
  /** True if it is selected, but the release was taken from it at `removedAt` (see Suspensions). */
  readonly isWithheld?: true;
}

/**
 * Replays a release's canary selections to determine whether a consumer is in the release.
 * @param rankOf returns the consumer's selection hash for an attribute (empty for its name), or undefined if it has
 * none
 */
export function enrollmentOf(
  { steps, admissions }: Release,
  candidate: CanaryCandidate,
  rankOf: (by: string) => number | undefined,
): CanaryEnrollment {
  const isEligible = (step: Step) => inAudience(step.who, candidate) && (step.bake || !isBakeOnly(candidate));
  let membership: CanaryEnrollment = {};
  let rank: number | undefined;
  let rankedStep: Step | undefined;
  for (const { step: index, limit, pins, revision } of admissions) {
    if (membership.enteredAt !== undefined && !pins?.removed.length) continue;
    const step = steps[index];
    if (step !== rankedStep) rank = step && isEligible(step) ? rankOf(step.by) : undefined;
    rankedStep = step;
    if (rank === undefined) continue;
    if (pins && has(pins.removed, rank)) membership = { removedAt: revision };
    else if (membership.enteredAt === undefined && (rank <= limit || (pins && has(pins.added, rank))))
      membership = { enteredAt: revision };
  }
  return membership;
}

/** Applies a release's suspensions and withdrawals to a consumer that it has selected. */
export function afterSuspensions(
  { suspendedAt, resumedAt = 0, withdrawn }: Suspensions,
  enteredAt: number,
  rank: number,
): CanaryEnrollment {
  const own = withdrawn.findLast((each) => each.rank === rank);
  const removedAt = own && own.retriedAt === undefined ? own.at : suspendedAt;
  if (removedAt !== undefined) return { removedAt, isWithheld: true };
  return { enteredAt: Math.max(enteredAt, resumedAt, own?.retriedAt ?? 0) };
}

export function isBakeOnly({ labels }: Pick<CanaryCandidate, 'labels'>): boolean {
  return Object.hasOwn(labels, bakeOnlyLabel);
}

const rankSets = new WeakMap<readonly number[], ReadonlySet<number>>();

function has(ranks: readonly number[], rank: number): boolean {
  const set = rankSets.get(ranks) ?? new Set(ranks);
  rankSets.set(ranks, set);
  return set.has(rank);
}

/** Returns true if an open release may have taken its version away from a consumer. */
export function hasRemovedCanaries({ admissions, undo }: Release): boolean {
  return undo !== undefined || admissions.some(({ pins }) => pins?.removed.length);
}

/** The selection hashes that a step lists. */
export interface CanarySlots {
  readonly pinned: Set<number>;
  readonly vacated: Set<number>;
}

/** Includes the slots of earlier steps that target the same consumers and hash the same attribute. */
export function slotsOf({ steps, admissions }: Pick<Release, 'steps' | 'admissions'>, index: number): CanarySlots {
  const scopes = steps.map(({ who, by }) => JSON.stringify([who, by]));
  const [pinned, vacated] = [new Set<number>(), new Set<number>()];
  for (const { step, pins } of admissions) {
    if (!pins || scopes[step] !== scopes[index]) continue;
    for (const rank of [...pins.removed, ...(pins.vacated ?? [])]) pinned.delete(rank);
    for (const rank of pins.vacated ?? []) vacated.add(rank);
    for (const rank of pins.added) pinned.add(rank);
    for (const rank of [...pins.added, ...pins.removed]) vacated.delete(rank);
  }
  return { pinned, vacated };
}
