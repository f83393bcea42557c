/**
 * A release: changes of one namespace that go to some consumers first, and then to all or back. It is JSON at
 * `/quorate/release/{namespace}/{id, 16 digits}`; its contents are history records that name it. The documents themselves stay as they are until it is for all.
 */
import { decodeJson } from '../base/bytes.js';
import type { Key } from '../base/ids.js';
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
  /** The label whose value gives a consumer its place; empty: its name does. */
  readonly by: string;
  /** Good time after which the guard goes on; 0 without a guard. */
  readonly forMs: number;
}

/** From `revision` on, who is in the audience of the step and has a place up to `limit` is in the release. */
export interface Admission {
  readonly step: number;
  readonly limit: number;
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
  /** Only grows: by the next step, or a higher limit for the same one. */
  readonly admissions: readonly Admission[];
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

function factsOf({ zone, version, instance, labels }: Candidate): Metadata {
  return { ...(zone && { zone }), ...(version && { version }), ...(instance && { instance }), ...labels };
}

/**
 * The revision of the first step that chose the consumer, whether or not the release has ended since; undefined: none did. Who says that it holds a release
 * is in it, too: that is for the caller to add.
 * @param placeOf its place under the release's salt, by a label or (empty) by its name; undefined: it has none
 */
export function chosenSince(
  { steps, admissions }: Release,
  candidate: Candidate,
  placeOf: (by: string) => number | undefined,
): number | undefined {
  return admissions.find((admission) => {
    const step = steps[admission.step];
    if (step === undefined || !inAudience(step.who, candidate)) return false;
    const place = placeOf(step.by);
    return place !== undefined && place <= admission.limit;
  })?.revision;
}
