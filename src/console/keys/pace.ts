/** Keys have no events: a list is read again when the store's revision has moved. A busy store, whose revision always has, is asked less often. */
const calmRevisions = 100;
const heartbeatsWhenBusy = 15;

export function isBusy(revisionsSinceRead: number): boolean {
  return revisionsSinceRead > calmRevisions;
}

/** @param heartbeats counts up */
export function isDue(revisionsSinceRead: number, heartbeats: number): boolean {
  return isBusy(revisionsSinceRead) ? heartbeats % heartbeatsWhenBusy === 0 : revisionsSinceRead > 0;
}
