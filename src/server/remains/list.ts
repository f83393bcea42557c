/** Builds the list of what remains after a credential, a permission or a namespace was taken away. */
import type { Steps } from '../../base/async/steps.js';
import { limits } from '../../base/limits.js';
import type { Permissions } from '../../core/model/permissions.js';
import type { RemainingItemIn, RemainsIn } from '../../wire/proto/gen/quorate.js';
import type { Search } from './finder.js';
import { finders } from './finders.js';

/**
 * @param viewer its permissions decide which items are named
 * @param isOver asked after each step. If it returns true, the list is incomplete.
 */
export function* listRemains(
  search: Search,
  viewer: { readonly permissions: Permissions },
  isOver: () => boolean,
): Steps<RemainsIn> {
  const remains = { items: [] as RemainingItemIn[], more: 0, hidden: 0, unattributed: 0 };
  for (const finder of finders)
    for (const found of finder(search)) {
      if (found === 'unattributed') remains.unattributed++;
      else if (found) {
        const { needs, ...item } = found;
        if (!needs.every((each) => viewer.permissions.allows(each))) remains.hidden++;
        else if (remains.items.length < limits.remainingItems) remains.items.push(item);
        else remains.more++;
      }
      if (isOver()) return { ...remains, complete: false };
      yield;
    }
  return { ...remains, complete: true };
}
