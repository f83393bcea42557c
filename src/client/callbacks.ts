/** Calls the application's code, whose exceptions must neither go unnoticed nor end the process. */
import { inspect, types } from 'node:util';
import type { Log } from '../base/log.js';
import { DefaultLog, warn } from './warnings.js';

/** Why a callback failed. */
export interface CallbackFailure {
  readonly message: string;
  readonly stack?: string | undefined;
}

/** A callback's failure, if any. It is a promise if the callback returned one. */
export type Outcome = CallbackFailure | undefined | Promise<CallbackFailure | undefined>;

/**
 * Calls a listener, and warns if it throws or its promise is rejected.
 * @param name completes the sentence "… threw an error"
 * @param hasSecrets returns true if the listener has had a secret, which its error may quote
 */
export function invoke<Event>(
  log: Log,
  name: string,
  listener: (event: Event) => unknown,
  event: Event,
  hasSecrets?: () => boolean,
): Outcome {
  return attempt(log, name, listener, () => listener(event), hasSecrets);
}

/** Like invoke(), for an optional callback that may be a method and use `this`. */
export function invokeMethod<Name extends string, Args extends unknown[]>(
  log: Log,
  owner: { readonly [Key in NoInfer<Name>]?: ((...args: NoInfer<Args>) => unknown) | undefined } | undefined,
  name: Name,
  ...args: Args
): Outcome {
  const method = owner?.[name];
  return method ? attempt(log, `the ${name} callback`, method, () => method.apply(owner, args)) : undefined;
}

/** Wraps the application's logger, which is called from timers and stream handlers. Its failures are process warnings. */
export function guardedLog(log: Log): Log {
  if (log instanceof DefaultLog) return log;
  const fallback = new DefaultLog();
  const guard = (level: keyof Log) => (fields: Record<string, unknown>, message: string) =>
    void attempt(fallback, `log.${level}()`, level, () => log[level](fields, message));
  return { debug: guard('debug'), info: guard('info'), warn: guard('warn'), error: guard('error') };
}

/** @param key identifies the callback, so that its warnings are throttled whatever it throws */
function attempt(log: Log, name: string, key: unknown, call: () => unknown, hasSecrets?: () => boolean): Outcome {
  const report = (thrown: unknown): CallbackFailure => {
    const failure: CallbackFailure = hasSecrets?.() ? { message: withoutMessage(thrown) } : failureOf(thrown);
    warn(log, {
      code: 'QUORATE_CALLBACK_FAILED',
      level: 'error',
      message: `${name} threw an error`,
      fields: { error: failure.message },
      detail: failure.stack,
      key,
    });
    return failure;
  };
  try {
    const result = call();
    if (isThenable(result)) return Promise.resolve(result).then(() => undefined, report);
  } catch (thrown) {
    return report(thrown);
  }
  return undefined;
}

export function isThenable(value: unknown): value is PromiseLike<unknown> {
  return typeof Object(value).then === 'function';
}

/** Describes an error about a secret by its type. The stack is left out too, because it starts with the message. */
export function withoutMessage(thrown: unknown): string {
  const type = thrown instanceof Error || types.isNativeError(thrown) ? thrown.constructor.name : typeof thrown;
  return `${type} (message withheld: it may quote a secret)`;
}

/** Anything can be thrown, including objects that `String()` rejects. */
function failureOf(thrown: unknown): CallbackFailure {
  if (thrown instanceof Error || types.isNativeError(thrown))
    return { message: String(thrown.message), stack: thrown.stack };
  return { message: typeof thrown === 'string' ? thrown : inspect(thrown) };
}
