/**
 * A release: changes of one namespace that go to some consumers first, and then to all or back. It is JSON at
 * `/quorate/release/{namespace}/{id, 16 digits}`; its contents are history records that name it. The documents themselves stay as they are until it is for all.
 */
import { decodeJson } from '../../base/bytes.js';
import type { Key } from '../../base/ids.js';
import { type Metadata, metadataFilter } from './expression.js';

export const RELEASE_ROOT = '/quorate/release/';
const ID_DIGITS = 16;

/** Places have 48 bits. As a limit, this one lets everybody in. */
export const LAST_PLACE = 2 ** 48 - 1;
/** The limit that lets nobody in. */
export const NO_PLACE = -1;

/** WAITING: it stays with those who have it, and only a person moves it on. */
export type ReleaseState = 'RUNNING' | 'WAITING' | 'FOR_ALL' | 'TAKEN_BACK';

/** All conditions given must hold; none selects everybody. */
export interface Audience {
  /** `{namespace}/{service}`. */
  readonly services: readonly string[];
  readonly zones: readonly string[];
  readonly versions: readonly string[];
  /** Over labels, and over `zone`, `version` and `instance` where no label has that name; as in expression.ts. */
  readonly expressions: readonly string[];
}

export interface Step {
  readonly who: Audience;
  /** At most one of the two is not 0; with neither, the step is for its whole audience. */
  readonly count: number;
  readonly percent: number;
  /** The fact (see `factsOf`) that gives a consumer its place; empty: its name does. */
  readonly by: string;
  /** Good time after which the guard goes on; 0 without a guard. */
  readonly forMs: number;
}

/** Changes to the canaries that a release lists by place. Unlike a limit, a list admits no consumer that starts later. */
export interface Pins {
  readonly added: readonly number[];
  /** Canaries that left and were replaced. If one returns, it gets the stable version. */
  readonly removed: readonly number[];
}

/** Selects the consumers in a step's audience whose place is pinned or at most `limit`. */
export interface Selection {
  readonly limit: number;
  readonly pins?: Pins | undefined;
}

/** A selection that is in force from `revision` on. */
export interface Admission extends Selection {
  readonly step: number;
  readonly revision: number;
}

export interface ReleasedVersion {
  readonly key: string;
  readonly version: number;
  /** The version for all when the release began, which may be a deletion; 0: there never was one. */
  readonly base: number;
  /** The last revision in which an earlier release on the same base was taken back; 0: none was. */
  readonly takenBackAt: number;
  /** It is in the release because it builds on a document that is. */
  readonly derived?: true;
}

export interface Guard {
  /** So many consumers may refuse the release without its being taken back. */
  readonly acceptRefusals: number;
}

export interface Release {
  readonly namespace: string;
  /** The revision in which it began. */
  readonly id: number;
  readonly versions: readonly ReleasedVersion[];
  readonly steps: readonly Step[];
  /** Append-only: one for each step, and one each time that a step is refilled. */
  readonly admissions: readonly Admission[];
  /** Set from level `canaryAccuracy` on. Older releases select by limits and labels only, and are analysed without a baseline. */
  readonly pinned?: true;
  /** Part of every place, so that not always the same consumer is first. */
  readonly salt: string;
  /** Undefined: only people move it. */
  readonly guard: Guard | undefined;
  readonly author: string;
  readonly comment: string;
  readonly beganAtMs: number;
  readonly state: ReleaseState;
  /** Of the last change: its revision and wall-clock time, who made it, and why. */
  readonly movedAt: number;
  readonly movedAtMs: number;
  readonly movedBy: string;
  readonly byGuard: boolean;
  readonly why: string;
}

export function releasePrefix(namespace: string): Key {
  return `${RELEASE_ROOT}${namespace}/` as Key;
}

/** What follows the root in the keys of all records of a release. */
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

/** It has not ended. */
export function isOpen({ state }: Release): boolean {
  return state === 'RUNNING' || state === 'WAITING';
}

/** Index of the last step that was taken. */
export function currentStep({ admissions }: Release): number {
  return admissions.at(-1)?.step ?? 0;
}

export function currentLimit({ admissions }: Release): number {
  return admissions.at(-1)?.limit ?? NO_PLACE;
}

/** What the rules of a release ask of a consumer. */
export interface Candidate {
  readonly service: string;
  readonly instance: string;
  readonly zone: string;
  readonly version: string;
  readonly labels: Metadata;
}

const audienceFilters = new WeakMap<Audience, (candidate: Candidate) => boolean>();

export function inAudience(who: Audience, candidate: Candidate): boolean {
  let filter = audienceFilters.get(who);
  if (filter === undefined) {
    filter = audienceFilter(who);
    audienceFilters.set(who, filter);
  }
  return filter(candidate);
}

function audienceFilter({ services, zones, versions, expressions }: Audience): (candidate: Candidate) => boolean {
  const conditions = expressions.map((expression) => metadataFilter(expression, 'expressions'));
  const among = (list: readonly string[], value: string) => list.length === 0 || list.includes(value);
  return (candidate) =>
    among(services, candidate.service) &&
    among(zones, candidate.zone) &&
    among(versions, candidate.version) &&
    conditions.every((fulfilled) => fulfilled(factsOf(candidate)));
}

/** The facts that expressions and `by` can refer to. */
export function factsOf({ zone, version, instance, labels }: Candidate): Metadata {
  return { ...(zone && { zone }), ...(version && { version }), ...(instance && { instance }), ...labels };
}

export interface Membership {
  /** The revision since which the consumer is in the release, or was until its end. */
  readonly enteredAt?: number;
  /** The revision in which it was replaced, unless it has been selected again. */
  readonly removedAt?: number;
}

/**
 * Replays the admissions for one consumer.
 * @param placeOf its place under the release's salt, by a fact or (empty) by its name; undefined if it has none
 */
export function membershipOf(
  { steps, admissions }: Release,
  candidate: Candidate,
  placeOf: (by: string) => number | undefined,
): Membership {
  let membership: Membership = {};
  let place: number | undefined;
  let placedStep: Step | undefined;
  for (const { step: index, limit, pins, revision } of admissions) {
    if (membership.enteredAt !== undefined && !pins?.removed.length) continue;
    const step = steps[index];
    if (step !== placedStep) place = step && inAudience(step.who, candidate) ? placeOf(step.by) : undefined;
    placedStep = step;
    if (place === undefined) continue;
    if (pins && has(pins.removed, place)) membership = { removedAt: revision };
    else if (membership.enteredAt === undefined && (place <= limit || (pins && has(pins.added, place))))
      membership = { enteredAt: revision };
  }
  return membership;
}

const placeSets = new WeakMap<readonly number[], ReadonlySet<number>>();

function has(places: readonly number[], place: number): boolean {
  const set = placeSets.get(places) ?? new Set(places);
  placeSets.set(places, set);
  return set.has(place);
}

export function hasReplacedCanaries({ admissions }: Release): boolean {
  return admissions.some(({ pins }) => pins?.removed.length);
}

/** The places that are pinned by a step, or by earlier steps with the same audience and `by`. */
export function pinnedPlaces({ steps, admissions }: Pick<Release, 'steps' | 'admissions'>, index: number): Set<number> {
  const scopes = steps.map(({ who, by }) => JSON.stringify([who, by]));
  const places = new Set<number>();
  for (const { step, pins } of admissions) {
    if (!pins || scopes[step] !== scopes[index]) continue;
    for (const place of pins.removed) places.delete(place);
    for (const place of pins.added) places.add(place);
  }
  return places;
}
