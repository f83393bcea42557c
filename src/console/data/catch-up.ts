/**
 * Reloads the views once they may have missed changes. The event stream alone cannot say when they are current again,
 * because they refresh with a delay, and behind a balancer from any member.
 */
import { Store } from './store.js';

/** True from the time that the views may have missed changes until they have reloaded. */
export const outdated = new Store(false);

const reloads = new Set<() => Promise<unknown>>();
let isDue = false;
let isReloading = false;

/** Registers a view's reload. Returns a function that removes it. */
export function onCatchUp(reload: () => Promise<unknown>): () => void {
  reloads.add(reload);
  return () => void reloads.delete(reload);
}

export function markOutdated(): void {
  isDue = true;
  outdated.set(true);
}

/** Call this whenever the event stream proves to work, so that no change after the reload is missed. */
export async function catchUp(): Promise<void> {
  if (!isDue || isReloading) return;
  isDue = false;
  isReloading = true;
  await Promise.allSettled([...reloads].map((reload) => reload()));
  isReloading = false;
  outdated.set(isDue);
}
