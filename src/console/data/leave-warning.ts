/** Has the browser ask before a reload, or before the tab is closed, while that would lose something. */

const owners = new Set<object>();
const ask = (event: Event) => event.preventDefault();

/** The warning stays on while any owner needs it. */
export function setLeaveWarning(owner: object, isNeeded: boolean): void {
  if (isNeeded) owners.add(owner);
  else owners.delete(owner);
  if (owners.size > 0) addEventListener('beforeunload', ask);
  else removeEventListener('beforeunload', ask);
}
