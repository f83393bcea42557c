/**
 * Parses and formats human-readable timestamps. Input must include a UTC offset or time zone, so that it is
 * unambiguous.
 */

import { QuorateError } from '../errors.js';
import { parseDuration } from './duration.js';

const minuteMs = 60_000;
const hourMs = 60 * minuteMs;
const dayMs = 24 * hourMs;
const maxTextLength = 100;
const timestampPattern = /^(\d{4}-\d\d-\d\d)[T ](\d\d?:\d\d)(:\d\d(?:\.\d+)?)? ?(\S*)$/i;
const examples = '"2027-03-01 09:00 Europe/Paris", 2027-03-01T09:00:00+01:00 or +90m';
const pastExamples = '30m (ago), "2027-03-01 09:00 Europe/Paris" or 2027-03-01T08:00:00Z';
/** A client's present may be a member's future. */
const maxClockSkewMs = 5_000;

/**
 * Parses an RFC 3339 timestamp, a local time with an IANA time zone, or a relative time such as `+90m`. Returns Unix
 * milliseconds.
 * @throws QuorateError INVALID_FIELD, including for a local time that a DST change skips or repeats
 */
export function parseInstant(text: string, field: string, nowMs: number): number {
  const found = text.length > maxTextLength ? 'is too long to be a timestamp' : instantOf(text.trim(), nowMs);
  if (typeof found === 'number') return found;
  throw new QuorateError('INVALID_FIELD', `${field} ${JSON.stringify(text.slice(0, maxTextLength))} ${found}`, {
    field,
  });
}

/**
 * Parses a timestamp as in parseInstant, or a duration before now such as `30m`. Returns undefined for any other form.
 * @throws QuorateError INVALID_FIELD for an invalid timestamp
 */
export function parseInstantOrAge(text: string, field: string, nowMs: number): number | undefined {
  const ago = parseDuration(text);
  if (ago !== undefined) return Math.max(0, nowMs - ago);
  return timestampPattern.test(text.trim()) ? parseInstant(text, field, nowMs) : undefined;
}

/**
 * Formats a time as "2026-03-01T09:30:00.250Z", so that it can be pasted into any option. It is one shell word, and it
 * has milliseconds because a rounded time would select the version before the one that it was shown for.
 */
export function formatInstant(ms: number): string {
  return new Date(ms).toISOString();
}

/**
 * Like parseInstantOrAge, but requires a time in the past.
 * @throws QuorateError INVALID_FIELD
 */
export function parsePastInstant(text: string, field: string, nowMs: number): number {
  const found = parseInstantOrAge(text, field, nowMs);
  if (found !== undefined && found <= nowMs + maxClockSkewMs) return Math.max(0, found);
  const problem = found === undefined ? `must be a time such as ${pastExamples}` : 'is in the future';
  throw new QuorateError('INVALID_FIELD', `${field} ${JSON.stringify(text.slice(0, maxTextLength))} ${problem}`, {
    field,
  });
}

/** Returns Unix milliseconds, or a description of why the text is invalid. */
function instantOf(text: string, nowMs: number): number | string {
  const ahead = text.startsWith('+') ? parseDuration(text.slice(1)) : undefined;
  if (ahead !== undefined) return nowMs + ahead;
  const [, day, time = '', seconds = ':00', zone = ''] = timestampPattern.exec(text) ?? [];
  if (!day) return `must be a time such as ${examples}`;
  const minute = time.padStart('09:00'.length, '0');
  const localMs = Date.parse(`${day}T${minute}${seconds}Z`);
  // Date.parse rolls February 30 over into March instead of rejecting it.
  if (Number.isNaN(localMs) || !new Date(localMs).toISOString().startsWith(`${day}T${minute}`))
    return 'is not a valid calendar date or time';
  if (zone === '') return `has no time zone or UTC offset: use a form such as ${examples}`;
  const offset = parseOffset(zone);
  if (offset !== undefined) return localMs - offset;
  const offsetAt = zoneNamed(zone);
  return offsetAt
    ? inZone(localMs, offsetAt)
    : 'has an unknown time zone: use a name such as Europe/Paris, or an offset such as +01:00';
}

function parseOffset(text: string): number | undefined {
  if (/^(?:Z|UTC|GMT)$/i.test(text)) return 0;
  const [, sign, hours, minutes] = /^(?:UTC|GMT)?([+-])([01]\d|2[0-3]):?([0-5]\d)$/.exec(text) ?? [];
  if (!sign) return undefined;
  return (sign === '-' ? -1 : 1) * (Number(hours) * hourMs + Number(minutes) * minuteMs);
}

type OffsetAt = (ms: number) => number;

function zoneNamed(timeZone: string): OffsetAt | undefined {
  // Reject abbreviations, which Intl accepts but are ambiguous: it reads CST as Chicago time, not China time.
  if (!timeZone.includes('/')) return undefined;
  try {
    const format = new Intl.DateTimeFormat('en-US', { timeZone, timeZoneName: 'longOffset' });
    return (ms) => parseOffset(format.formatToParts(ms).find(({ type }) => type === 'timeZoneName')?.value ?? '') ?? 0;
  } catch {
    return undefined;
  }
}

/** @param localMs the wall-clock time in the zone, interpreted as UTC */
function inZone(localMs: number, offsetAt: OffsetAt): number | string {
  const around = new Set([offsetAt(localMs - dayMs), offsetAt(localMs + dayMs)]);
  const [first, second] = [...around].filter((offset) => offsetAt(localMs - offset) === offset);
  if (first === undefined) return 'does not exist in that time zone: a clock change skips it';
  if (second === undefined) return localMs - first;
  const offsets = `${offsetText(first)} or ${offsetText(second)}`;
  return `is ambiguous, because a clock change repeats it: specify ${offsets} instead of the time zone`;
}

function offsetText(ms: number): string {
  return (ms < 0 ? '-' : '+') + new Date(Math.abs(ms)).toISOString().slice(11, 16);
}

/** Formats a planned time, such as "2027-03-01 08:00 UTC (2027-03-01 09:00 +01:00 local time, in 9 h)". */
export function describeInstant(ms: number, nowMs: number): string {
  return `${utcText(ms)} (${relateInstant(ms, nowMs)})`;
}

/** Formats a time for a reader whose time zone is unknown. */
export function utcText(ms: number): string {
  return `${clockText(ms)} UTC`;
}

/** Relates a time to the local zone, unless that is UTC, and to the present. */
export function relateInstant(ms: number, nowMs: number): string {
  const aheadMs = -new Date(ms).getTimezoneOffset() * minuteMs;
  const here = aheadMs === 0 ? '' : `${clockText(ms + aheadMs)} ${offsetText(aheadMs)} local time, `;
  const span = spanText(Math.abs(ms - nowMs));
  return `${here}${ms >= nowMs ? `in ${span}` : `${span} ago`}`;
}

/** Formats a timestamp in UTC, such as "2027-03-01 08:00". */
export function clockText(ms: number): string {
  return new Date(ms).toISOString().slice(0, 19).replace('T', ' ').replace(/:00$/, '');
}

function spanText(ms: number): string {
  if (ms >= 2 * dayMs) return `${Math.round(ms / dayMs)} days`;
  if (ms >= 100 * minuteMs) return `${Math.round(ms / hourMs)} h`;
  return ms >= 100_000 ? `${Math.round(ms / minuteMs)} min` : `${Math.round(ms / 1000)} s`;
}
