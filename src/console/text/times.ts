import { count } from './words.js';

const minute = 60_000;
const hour = 60 * minute;
const day = 24 * hour;
const months = ['Jan', 'Feb', 'Mar', 'Apr', 'May', 'Jun', 'Jul', 'Aug', 'Sep', 'Oct', 'Nov', 'Dec'];

/** "240 ms", "1.5 s", "4 min", "9 days". */
export function duration(ms: number): string {
  if (ms < 1000) return `${Number(Math.max(0, ms).toFixed(ms < 10 ? 1 : 0))} ms`;
  if (ms < minute) return `${Number((ms / 1000).toFixed(ms < 10_000 ? 1 : 0))} s`;
  if (ms < hour) return `${Math.floor(ms / minute)} min`;
  return ms < day ? `${Math.floor(ms / hour)} h` : count(Math.floor(ms / day), 'day');
}

/** To the nearest unit: what comes in 8 h 59 min does not come "in 8 h". */
export function ahead(ms: number): string {
  const unit = [day, hour, minute].find((each) => ms >= each) ?? 1000;
  return `in ${duration(Math.max(1, Math.round(ms / unit)) * unit)}`;
}

/** "4 min ago" up to a day, then the date. */
export function ago(at: number, now: number): string {
  if (now - at < minute) return 'just now';
  return now - at < day ? `${duration(now - at)} ago` : date(at, now);
}

/** "14:02:11" today, else "16 Dec, 09:12". */
export function clock(at: number, now: number): string {
  const time = new Date(at).toTimeString();
  const today = new Date(at).toDateString() === new Date(now).toDateString();
  return today ? time.slice(0, 8) : `${date(at, now)}, ${time.slice(0, 5)}`;
}

function date(at: number, now: number): string {
  const then = new Date(at);
  const year = then.getFullYear() === new Date(now).getFullYear() ? '' : ` ${then.getFullYear()}`;
  return `${then.getDate()} ${months[then.getMonth()]}${year}`;
}
