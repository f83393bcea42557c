/**
 * Listens to the application's signals. Any number of calls may share one signal, and Node.js warns of a leak at its
 * eleventh listener, so the client adds only one to each.
 */

const listenersOf = new WeakMap<AbortSignal, { readonly all: Set<() => void>; readonly dispatch: () => void }>();

export function addAbortListener(signal: AbortSignal | undefined, listener: () => void): void {
  if (!signal) return;
  const known = listenersOf.get(signal);
  if (known) {
    known.all.add(listener);
    return;
  }
  const all = new Set([listener]);
  const dispatch = (): void => {
    for (const each of all) each();
  };
  signal.addEventListener('abort', dispatch);
  listenersOf.set(signal, { all, dispatch });
}

export function removeAbortListener(signal: AbortSignal | undefined, listener: () => void): void {
  if (!signal) return;
  const known = listenersOf.get(signal);
  if (!known?.all.delete(listener) || known.all.size > 0) return;
  signal.removeEventListener('abort', known.dispatch);
  listenersOf.delete(signal);
}
