import { setImmediate } from 'node:timers/promises';

const maxInFlight = 32;
const sliceMs = 100;

let sliceStartedAt = 0;
let turn: Promise<void> | undefined;

/** Lets timers and sockets run during a long computation, which would otherwise lose its lock and its connection. */
export function breathe(): Promise<void> | undefined {
  if (performance.now() - sliceStartedAt < sliceMs) return undefined;
  turn ??= setImmediate().then(() => {
    turn = undefined;
    sliceStartedAt = performance.now();
  });
  return turn;
}

/** Maps items in order, with a bounded number of requests in flight. */
export async function concurrently<Item, Result>(
  items: Iterable<Item>,
  work: (item: Item) => Promise<Result>,
  limit = maxInFlight,
): Promise<Result[]> {
  const queue = [...items].entries();
  const results: Result[] = [];
  const drain = async () => {
    for (const [at, item] of queue) {
      await breathe();
      results[at] = await work(item);
    }
  };
  await Promise.all(Array.from({ length: limit }, drain));
  return results;
}

/** Like `concurrently`, for results that are used as they arrive. Only one batch of them is held at a time. */
export async function* inOrder<Item, Result>(items: readonly Item[], work: (item: Item) => Promise<Result>) {
  for (let at = 0; at < items.length; at += maxInFlight)
    yield* await Promise.all(items.slice(at, at + maxInFlight).map(work));
}

/** Caches a lookup by its argument. */
export function memoized<Key, Result>(lookUp: (key: Key) => Result): (key: Key) => Result {
  const results = new Map<Key, { readonly result: Result }>();
  return (key) => {
    const found = results.get(key) ?? { result: lookUp(key) };
    results.set(key, found);
    return found.result;
  };
}
