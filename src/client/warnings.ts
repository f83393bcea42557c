/** Reports whatever needs a person: to the client's `log`, or else as a process warning. */
import type { Log } from '../base/log.js';

/** Listed in docs/reference/client-behavior.md. */
export type WarningCode =
  | 'QUORATE_CACHE'
  | 'QUORATE_CALLBACK_FAILED'
  | 'QUORATE_CONFIG_INVALID'
  | 'QUORATE_CREDENTIALS'
  | 'QUORATE_INVALID_ADDRESS'
  | 'QUORATE_OTHER_CLUSTER'
  | 'QUORATE_REGISTRATION_LOST'
  | 'QUORATE_RESYNC'
  | 'QUORATE_STALLED'
  | 'QUORATE_STOPPED'
  | 'QUORATE_USAGE'
  | 'QUORATE_WAITING';

export interface Warning {
  readonly code: WarningCode;
  readonly message: string;
  readonly fields?: Readonly<Record<string, unknown>>;
  /** Default: warn. */
  readonly level?: 'warn' | 'error';
  /** True if the program learns of the problem through an error or a listener, so that it is only logged. */
  readonly isHandled?: boolean;
  /** The text of the process warning. Defaults to the message and the fields. */
  readonly text?: string;
  /** Further lines of the process warning. */
  readonly detail?: string | undefined;
  /** Warnings with the same key are repeats. Defaults to the text. */
  readonly key?: unknown;
}

const periodMs = 60_000;
/** An outage can affect thousands of instances or files at once. */
const maxPerPeriod = 10;

/** The log of a client that was given none. It discards everything except what is passed to `warn()`. */
export class DefaultLog implements Log {
  private readonly periods = new Map<WarningCode, { readonly endsAt: number; readonly keys: Set<unknown> }>();

  /** @param only the codes to emit, if not all */
  constructor(private readonly only?: readonly WarningCode[]) {}

  debug(): void {}
  info(): void {}
  warn(): void {}
  error(): void {}

  emit(warning: Warning): void {
    const { code, detail, text = textOf(warning), key = text } = warning;
    if (this.only?.includes(code) === false) return;
    const now = performance.now();
    let period = this.periods.get(code);
    if (!period || now >= period.endsAt) {
      period = { endsAt: now + periodMs, keys: new Set() };
      this.periods.set(code, period);
    }
    if (period.keys.has(key) || period.keys.size === maxPerPeriod) return;
    const isLast = period.keys.add(key).size === maxPerPeriod;
    const note = isLast ? '; suppressing further warnings with this code for up to a minute' : '';
    process.emitWarning(text + note, { type: 'QuorateWarning', code, detail });
  }
}

export function warn(log: Log, warning: Warning): void {
  if (!(log instanceof DefaultLog)) log[warning.level ?? 'warn']({ ...warning.fields }, warning.message);
  else if (!warning.isHandled) log.emit(warning);
}

const reportedMistakes = new Set<string>();
/** Messages may contain names that a program generates. */
const maxMistakes = 1_000;

/** Reports, once per process, an argument that is accepted but probably does not do what its author meant. */
export function warnAboutUsage(log: Log, message: string): void {
  if (reportedMistakes.has(message) || reportedMistakes.size === maxMistakes) return;
  reportedMistakes.add(message);
  warn(log, { code: 'QUORATE_USAGE', message });
}

/**
 * Warns about options that are explicitly 0. The API cannot tell that from an omitted value, so it selects the default.
 * @param options the name, the value and the default of each
 */
export function warnAboutZeros(log: Log, ...options: readonly (readonly [string, unknown, string])[]): void {
  for (const [name, value, byDefault] of options)
    if (value === 0) warnAboutUsage(log, `${name} is 0, which selects the default of ${byDefault}`);
}

function textOf({ message, fields: { error, ...others } = {} }: Warning): string {
  const details = Object.entries(others).flatMap(([name, value]) => (value === undefined ? [] : `${name}=${value}`));
  return `${message}${error === undefined ? '' : `: ${error}`}${details.length > 0 ? ` (${details.join(', ')})` : ''}`;
}
