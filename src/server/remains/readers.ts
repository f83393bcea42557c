import type { StateMachine } from '../../core/machine/state-machine.js';
import type { Permissions } from '../../core/model/permissions.js';
import type { Work } from './finder.js';
import { permissionsOfUser } from './removal.js';

/**
 * Groups users by their permissions, which those with the same roles share. An empty name stands for anonymous callers,
 * and comes first.
 */
export function* usersByPermissions(
  host: { readonly machine: StateMachine },
  isWanted: (user: string) => boolean,
): Work<Map<Permissions, string[]>> {
  const groups = new Map<Permissions, string[]>();
  for (const user of ['', ...host.machine.auth.users.all().map(({ name }) => name)].filter(isWanted)) {
    const permissions = permissionsOfUser(host.machine.auth, user);
    if (!groups.get(permissions)?.push(user)) groups.set(permissions, [user]);
    yield;
  }
  return groups;
}
