/** Filter controls that store their value in the query parameter `name`. */
import { setQuery, useLocation } from '../frame/router.js';
import { number } from '../text/words.js';
import type { Choice } from './layout.js';

export function useParameter(name: string): string {
  return useLocation().query.get(name) ?? '';
}

export function TextFilter({
  name = 'q',
  label,
  placeholder = label,
  maxLength,
}: {
  name?: string;
  label: string;
  placeholder?: string;
  maxLength?: number;
}) {
  return (
    <input
      type="search"
      aria-label={label}
      placeholder={placeholder}
      autocomplete="off"
      autocapitalize="none"
      maxLength={maxLength}
      spellcheck={false}
      value={useParameter(name)}
      onInput={(event) => setQuery({ [name]: event.currentTarget.value })}
    />
  );
}

export function SelectFilter(props: {
  name: string;
  label: string;
  all: string;
  values: readonly string[];
  /** A dependent filter, which a change to this one clears. */
  resets?: string;
}) {
  const chosen = useParameter(props.name);
  // Add the selected value to the options if it is missing, because the URL may name a value that no longer exists.
  const values = chosen === '' || props.values.includes(chosen) ? props.values : [chosen, ...props.values];
  return (
    <select
      aria-label={props.label}
      value={chosen}
      onChange={(event) =>
        setQuery({ [props.name]: event.currentTarget.value, ...(props.resets && { [props.resets]: '' }) })
      }
    >
      <option value="">{props.all}</option>
      {values.map((value) => (
        <option key={value} value={value}>
          {value}
        </option>
      ))}
    </select>
  );
}

export function Chips({ name, label, choices }: { name: string; label: string; choices: readonly Choice[] }) {
  const chosen = useParameter(name);
  return (
    <fieldset class="chips" aria-label={label}>
      {choices.map(({ value, text, count }) => (
        <button
          key={value}
          class="button chip"
          type="button"
          aria-pressed={value === chosen}
          onClick={() => setQuery({ [name]: value })}
        >
          {text} {count !== undefined && <b>{number(count)}</b>}
        </button>
      ))}
    </fieldset>
  );
}

/** Returns a function that tests whether a lowercase text contains every typed word. */
export function matcher(typed: string): (text: string) => boolean {
  const words = typed.toLowerCase().split(/\s+/).filter(Boolean);
  return (text) => words.every((word) => text.includes(word));
}
