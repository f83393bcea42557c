import * as z from 'zod';
import { limits } from '../../../base/limits.js';
import type { Caller, UserInfo } from '../../../client/index.js';
import { ROOT_ROLE, ROOT_USER } from '../../../core/model/users.js';
import { checkAtMost, checkAuthName } from '../../../core/model/validate.js';
import type { Cluster } from '../cluster.js';
import { except, secretSource, sortedSet, texts, withoutDefaults } from '../fields.js';
import type { Outcome, ResourceKind, Step, Violation } from '../resource-kind.js';
import { SecretValue } from '../secret-value.js';
import { type Role, roleKind } from './role.js';

const spec = z.strictObject({
  roles: texts.max(limits.rolesPerUser).optional().describe('All roles of the user.'),
  person: z.string().optional().describe('The owner of the account. Reviews count one person once.'),
  initialPassword: secretSource.optional().describe('Set only if the user has no password.'),
});
type Spec = z.infer<typeof spec>;
type User = Omit<Spec, 'initialPassword'> & { readonly initialPassword?: SecretValue | undefined };

export const userKind: ResourceKind<Spec, User> = {
  kind: 'user',
  section: 'users',
  description: 'Users by name. Tokens, SASL passwords and the users of single sign-on are not managed.',
  spec,
  checkName: (name) => void checkAuthName(name, 'name'),
  list: async (cluster) => (await localUsers(cluster)).map(({ name }) => name),
  read: async (cluster) =>
    (await localUsers(cluster)).map(({ name, roles, person, hasPassword }) => [
      name,
      withoutDefaults({
        roles: sortedSet(roles),
        person,
        initialPassword: hasPassword ? new SecretValue() : undefined,
      }),
    ]),
  desired(_name, { roles, person, initialPassword: source }, { current, secret }) {
    if (person) checkAuthName(person, 'person');
    // The cluster has only a hash, and users may change their own passwords, so an existing one is never compared.
    const initialPassword = current?.initialPassword ?? (source && secret(source));
    if (initialPassword?.isKnown)
      checkAtMost('initialPassword', initialPassword.text().length, 'characters', limits.passwordLength);
    return withoutDefaults({ roles: sortedSet(roles), person, initialPassword });
  },
  // Hashing a password is slow on purpose, and a queue of them would delay logins.
  laneOf: ({ name, desired }) => (desired?.initialPassword?.isKnown ? '' : name),
  steps({ name, current, desired }, { cluster }) {
    const { auth } = cluster.client;
    if (!desired) return [{ phase: 'remove', run: () => auth.deleteUser(name) }];
    const { roles, person, initialPassword: password } = desired;
    const runs: Step['run'][] = current
      ? except(roles, current.roles).map((role) => () => auth.grantRole(name, role))
      : [() => auth.addUser(name, { roles, password: password?.text() })];
    if (current && password && !current.initialPassword)
      runs.push(() => auth.setPassword(password.text(), { user: name }));
    if (person !== current?.person) runs.push(() => auth.setPerson(name, person ?? ''));
    return [
      ...runs.map((run): Step => ({ phase: 'prepare', run })),
      ...except(current?.roles, roles).map(
        (role): Step => ({ phase: 'remove', run: () => auth.revokeRole(name, role) }),
      ),
    ];
  },
  async *validate(outcome) {
    if (outcome.changes(userKind).length + outcome.changes(roleKind).length === 0) return;
    const [before, after] = await Promise.all([accountsOf(outcome, 'before'), accountsOf(outcome, 'after')]);
    const declared = outcome.declared(userKind);
    for (const { name, issuer } of await outcome.cluster.users())
      if (issuer && declared.includes(name))
        yield {
          name,
          message: `user ${name} belongs to issuer ${issuer}, whose "groups" give it its roles: remove this entry`,
        };
    for (const [name, { roles = [] }] of after.users)
      for (const role of roles.filter((each) => each !== ROOT_ROLE && !after.roles.has(each))) {
        const state = before.roles.has(role) ? 'would be deleted' : 'does not exist';
        yield { name, message: `user ${name} has the role ${role}, which ${state}` };
      }
    yield* lockouts(before, after, outcome.cluster.caller);
  },
};

/** Logins create and change the users of single sign-on, so no directory describes, changes or prunes them. */
async function localUsers(cluster: Cluster): Promise<UserInfo[]> {
  return (await cluster.users()).filter(({ issuer }) => !issuer);
}

interface Accounts {
  readonly users: ReadonlyMap<string, User>;
  readonly roles: ReadonlyMap<string, Role>;
}

async function accountsOf(outcome: Outcome, when: 'before' | 'after'): Promise<Accounts> {
  return { users: await outcome[when](userKind), roles: await outcome[when](roleKind) };
}

/** The cluster keeps an administrator. ../access.ts checks that the caller stays one. */
function* lockouts(before: Accounts, after: Accounts, { enabled }: Caller): Generator<Violation> {
  const isAdmin = (name: string, { users, roles }: Accounts) =>
    users.get(name)?.roles?.some((role) => role === ROOT_ROLE || roles.get(role)?.grants?.includes('admin')) === true;
  const isRoot = (name: string, { users }: Accounts) => users.get(name)?.roles?.includes(ROOT_ROLE) === true;
  const canLogIn = (name: string, accounts: Accounts) =>
    isAdmin(name, accounts) && accounts.users.get(name)?.initialPassword !== undefined;
  const losesAll = (test: typeof isAdmin) => {
    const exists = (accounts: Accounts) => [...accounts.users.keys()].some((name) => test(name, accounts));
    return exists(before) && !exists(after);
  };
  if (losesAll(isAdmin))
    yield { message: 'this would remove the last administrator: give another user the role root first' };
  else if (losesAll(canLogIn)) yield { message: 'this would remove the last administrator who has a password' };
  else if (enabled && (losesAll(isRoot) || (isRoot(ROOT_USER, before) && !isRoot(ROOT_USER, after))))
    yield { name: ROOT_USER, message: 'the role root cannot be taken from the user root, or from its last user' };
}
