/** The timeline's time filter. The URL has either a duration (`since=1h`) or two timestamps (`since` and `until`). */
import { parseDuration } from '../../base/text/duration.js';
import { now } from '../data/live.js';
import { setQuery } from '../frame/router.js';
import { localTime } from '../text/times.js';
import { useParameter } from '../ui/filters.js';

const presets = new Map([
  ['', 'Any time'],
  ['15m', 'Last 15 minutes'],
  ['1h', 'Last hour'],
  ['6h', 'Last 6 hours'],
  ['1d', 'Last day'],
  ['7d', 'Last 7 days'],
]);
const custom = 'custom';

/** Converts a timestamp, or a duration before now, to Unix milliseconds. Returns undefined if it is neither. */
export function timeOf(text: string): number | undefined {
  const ageMs = parseDuration(text);
  // Date.parse() reads even "5" as a date in 2001.
  if (ageMs === undefined && !/\d{4}/.test(text)) return undefined;
  const atMs = ageMs === undefined ? Date.parse(text) : now.value - ageMs;
  return Number.isNaN(atMs) ? undefined : Math.max(0, atMs);
}

export function PeriodFilter() {
  const since = useParameter('since');
  const until = useParameter('until');
  const isCustom = until !== '' || !presets.has(since);
  const choose = (value: string) =>
    setQuery(
      value === custom
        ? { since: new Date(timeOf(since || '1h') ?? 0).toISOString(), until: new Date(now.value).toISOString() }
        : { since: value, until: undefined },
    );
  return (
    <>
      <select
        aria-label="Time"
        value={isCustom ? custom : since}
        onChange={(event) => choose(event.currentTarget.value)}
      >
        {[...presets, [custom, 'Between two times']].map(([value, text]) => (
          <option key={value} value={value}>
            {text}
          </option>
        ))}
      </select>
      {isCustom && <TimeFilter name="since" label="From" />}
      {isCustom && <TimeFilter name="until" label="To" />}
    </>
  );
}

function TimeFilter({ name, label }: { name: string; label: string }) {
  const atMs = timeOf(useParameter(name));
  // A time that is only partly typed has no value, and leaves the filter as it is.
  const set = (value: string) => value && setQuery({ [name]: new Date(value).toISOString() });
  return (
    <label class="inline">
      {label}
      <input
        type="datetime-local"
        step={1}
        max="9999-12-31T23:59"
        value={localTime(atMs ?? Number.NaN)}
        onChange={(event) => set(event.currentTarget.value)}
      />
    </label>
  );
}
