import { count } from './words.js';

const minute = 60_000;
const hour = 60 * minute;
const day = 24 * hour;
const weekdays = ['Sunday', 'Monday', 'Tuesday', 'Wednesday', 'Thursday', 'Friday', 'Saturday'];
const months = ['Jan', 'Feb', 'Mar', 'Apr', 'May', 'Jun', 'Jul', 'Aug', 'Sep', 'Oct', 'Nov', 'Dec'];

/** Formats a duration, such as "240 ms", "1.5 s", "4 min" or "9 days". */
export function duration(ms: number): string {
  if (ms < 1000) return `${Number(Math.max(0, ms).toFixed(ms < 10 ? 1 : 0))} ms`;
  if (ms < minute) return `${Number((ms / 1000).toFixed(ms < 10_000 ? 1 : 0))} s`;
  if (ms < hour) return `${Math.floor(ms / minute)} min`;
  return ms < day ? `${Math.floor(ms / hour)} h` : count(Math.floor(ms / day), 'day');
}

/** Formats a future offset, rounded to the nearest unit so that 8 h 59 min is not shown as "in 8 h". */
export function ahead(ms: number): string {
  const unit = [day, hour, minute].find((each) => ms >= each) ?? 1000;
  return `in ${duration(Math.max(1, Math.round(ms / unit)) * unit)}`;
}

/** Formats a past time as "4 min ago", or as a date if it is more than a day ago. */
export function ago(at: number, now: number): string {
  if (now - at < minute) return 'just now';
  return now - at < day ? `${duration(now - at)} ago` : date(at, now);
}

/** Formats a time as "14:02:11" if it is today, and otherwise as "16 Dec, 09:12". */
export function clock(at: number, now: number): string {
  const time = timeOfDay(at);
  const today = new Date(at).toDateString() === new Date(now).toDateString();
  return today ? time : `${date(at, now)}, ${time.slice(0, 5)}`;
}

export function timeOfDay(at: number): string {
  return new Date(at).toTimeString().slice(0, 8);
}

/** Names a local day: "Today", "Yesterday" or "Monday, 14 Dec". */
export function dayName(at: number, now: number): string {
  const midnight = (ms: number) => new Date(ms).setHours(0, 0, 0, 0);
  // Rounded, because a day has 23 or 25 hours when daylight saving time starts or ends.
  const age = Math.round((midnight(now) - midnight(at)) / day);
  return ['Today', 'Yesterday'][age] ?? `${weekdays[new Date(at).getDay()]}, ${date(at, now)}`;
}

/** Formats a time as the value of a `datetime-local` input, to the second. Returns '' for an invalid time. */
export function localTime(at: number): string {
  const shifted = new Date(at - new Date(at).getTimezoneOffset() * minute);
  return Number.isNaN(shifted.getTime()) ? '' : shifted.toISOString().slice(0, 19).replace(/:00$/, '');
}

function date(at: number, now: number): string {
  const then = new Date(at);
  const year = then.getFullYear() === new Date(now).getFullYear() ? '' : ` ${then.getFullYear()}`;
  return `${then.getDate()} ${months[then.getMonth()]}${year}`;
}
