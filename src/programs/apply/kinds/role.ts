import * as z from 'zod';
import { limits } from '../../../base/limits.js';
import { asTypedGrant, checkTypedGrant, grantText, parseGrant } from '../../../core/model/grant-text.js';
import { ANONYMOUS_ROLE, DNS_ROLE, ROOT_ROLE } from '../../../core/model/users.js';
import { checkAtMost, checkAuthName } from '../../../core/model/validate.js';
import { CommandError } from '../../../terminal/exit-codes.js';
import { except, sortedSet, texts, withoutDefaults } from '../fields.js';
import type { ResourceKind, Step } from '../resource-kind.js';

const spec = z.strictObject({
  grants: texts.optional().describe('All permissions of the role, such as "config read prod/web/*".'),
});
export type Role = z.infer<typeof spec>;

export const roleKind: ResourceKind<Role, Role> = {
  kind: 'role',
  section: 'roles',
  description: 'Roles by name.',
  spec,
  checkName(name) {
    if (checkAuthName(name, 'name') === ROOT_ROLE)
      throw new CommandError('this role is built in and cannot be changed');
  },
  list: async (cluster) =>
    except(
      (await cluster.roles()).map(({ name }) => name),
      [ROOT_ROLE],
    ),
  read: async (cluster) =>
    (await cluster.roles()).map(({ name, grants }) => [name, withoutDefaults({ grants: sortedSet(grants) })]),
  desired(name, { grants: written = [] }) {
    const grants = sortedSet(written.map((each) => grantText(parseGrant(checkTypedGrant(each)))));
    checkAtMost('grants', grants.join('').length, 'characters', limits.roleGrantBytes);
    if ((name === ANONYMOUS_ROLE || name === DNS_ROLE) && grants.includes('admin'))
      throw new CommandError('this role needs no login, so it must not have the permission "admin"');
    return withoutDefaults({ grants });
  },
  laneOf: ({ name }) => name,
  steps({ name, current, desired }, { cluster }) {
    const { auth } = cluster.client;
    if (!desired) return [{ phase: 'remove', run: () => auth.deleteRole(name) }];
    if (!current) return [{ phase: 'prepare', run: () => auth.addRole(name, desired.grants) }];
    const [added, removed] = [except(desired.grants, current.grants), except(current.grants, desired.grants)];
    const steps: Step[] = [];
    if (added.length > 0) steps.push({ phase: 'prepare', run: () => auth.grant(name, added) });
    if (removed.length > 0) steps.push({ phase: 'remove', run: () => auth.revoke(name, removed) });
    return steps;
  },
  describe: (_name, { grants }) => withoutDefaults({ grants: grants?.map(asTypedGrant) }),
};
