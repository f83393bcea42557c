/** Times as people write them. Each names its offset or zone, so it means the same wherever it is read. */
import { parseDuration } from './duration.js';
import { QuorateError } from './errors.js';

const minuteMs = 60_000;
const hourMs = 60 * minuteMs;
const dayMs = 24 * hourMs;
const longestText = 100;
const written = /^(\d{4}-\d\d-\d\d)[T ](\d\d?:\d\d)(:\d\d(?:\.\d+)?)? ?(\S*)$/i;
const examples = '"2027-03-01 09:00 Europe/Paris", 2027-03-01T09:00:00+01:00 or +90m';

/**
 * Milliseconds since 1970 of RFC 3339, of a time with an IANA zone, or of `+90m` from now.
 * @throws QuorateError INVALID_FIELD, also for a time that its zone skips or has twice
 */
export function parseInstant(text: string, field: string, nowMs: number): number {
  const found = text.length > longestText ? 'is too long for a time' : instantOf(text.trim(), nowMs);
  if (typeof found === 'number') return found;
  throw new QuorateError('INVALID_FIELD', `${field} ${JSON.stringify(text.slice(0, longestText))} ${found}`, { field });
}

/** Or what is wrong with it. */
function instantOf(text: string, nowMs: number): number | string {
  const ahead = text.startsWith('+') ? parseDuration(text.slice(1)) : undefined;
  if (ahead !== undefined) return nowMs + ahead;
  const [, day, time = '', seconds = ':00', zone = ''] = written.exec(text) ?? [];
  if (!day) return `must be a time such as ${examples}`;
  const minute = time.padStart('09:00'.length, '0');
  const localMs = Date.parse(`${day}T${minute}${seconds}Z`);
  // Date.parse takes 30 February for a day in March.
  if (Number.isNaN(localMs) || !new Date(localMs).toISOString().startsWith(`${day}T${minute}`))
    return 'does not exist: the calendar has no such day or time';
  if (zone === '') return `names no zone or offset: write it as ${examples}`;
  const offset = parseOffset(zone);
  if (offset !== undefined) return localMs - offset;
  const offsetAt = zoneNamed(zone);
  return offsetAt
    ? inZone(localMs, offsetAt)
    : 'names no zone that is known: give one such as Europe/Paris, or an offset such as +01:00';
}

function parseOffset(text: string): number | undefined {
  if (/^(?:Z|UTC|GMT)$/i.test(text)) return 0;
  const [, sign, hours, minutes] = /^(?:UTC|GMT)?([+-])([01]\d|2[0-3]):?([0-5]\d)$/.exec(text) ?? [];
  if (!sign) return undefined;
  return (sign === '-' ? -1 : 1) * (Number(hours) * hourMs + Number(minutes) * minuteMs);
}

type OffsetAt = (ms: number) => number;

function zoneNamed(timeZone: string): OffsetAt | undefined {
  // Intl takes abbreviations, too, but its CST is Chicago's and not China's.
  if (!timeZone.includes('/')) return undefined;
  try {
    const format = new Intl.DateTimeFormat('en-US', { timeZone, timeZoneName: 'longOffset' });
    return (ms) => parseOffset(format.formatToParts(ms).find(({ type }) => type === 'timeZoneName')?.value ?? '') ?? 0;
  } catch {
    return undefined;
  }
}

/** @param localMs what the clocks there show, read as UTC */
function inZone(localMs: number, offsetAt: OffsetAt): number | string {
  const around = new Set([offsetAt(localMs - dayMs), offsetAt(localMs + dayMs)]);
  const [first, second] = [...around].filter((offset) => offsetAt(localMs - offset) === offset);
  if (first === undefined) return 'does not exist: the clocks there skip it';
  if (second === undefined) return localMs - first;
  return `exists twice, as the clocks there go back: give ${offsetText(first)} or ${offsetText(second)} instead of the zone`;
}

function offsetText(ms: number): string {
  return (ms < 0 ? '-' : '+') + new Date(Math.abs(ms)).toISOString().slice(11, 16);
}

/** "2027-03-01 08:00 UTC (2027-03-01 09:00 here, in 9 h)". */
export function describeInstant(ms: number, nowMs: number): string {
  const behindMs = new Date(ms).getTimezoneOffset() * minuteMs;
  const here = behindMs === 0 ? '' : `${clockText(ms - behindMs)} here, `;
  const span = spanText(Math.abs(ms - nowMs));
  return `${clockText(ms)} UTC (${here}${ms >= nowMs ? `in ${span}` : `${span} ago`})`;
}

function clockText(ms: number): string {
  return new Date(ms).toISOString().slice(0, 19).replace('T', ' ').replace(/:00$/, '');
}

function spanText(ms: number): string {
  if (ms >= 2 * dayMs) return `${Math.round(ms / dayMs)} days`;
  if (ms >= 100 * minuteMs) return `${Math.round(ms / hourMs)} h`;
  return ms >= 100_000 ? `${Math.round(ms / minuteMs)} min` : `${Math.round(ms / 1000)} s`;
}
