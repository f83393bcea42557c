/** The ListRemains RPC, and the same list for a caller who has ended its own credential. */
import { finish } from '../../base/async/steps.js';
import { limits } from '../../base/limits.js';
import type { AuthChange } from '../../core/machine/commands/change-auth.js';
import { need } from '../../core/model/grant.js';
import { parseGrant } from '../../core/model/grant-text.js';
import type { Permissions } from '../../core/model/permissions.js';
import { checkAtMost, checkAuthName, checkNamespace, invalidField } from '../../core/model/validate.js';
import type { Access } from '../../server/call/access.js';
import { headerOf } from '../../server/call/header.js';
import type { UnaryCall } from '../../server/call/unary-call.js';
import type { Search } from '../../server/remains/finder.js';
import { listRemains } from '../../server/remains/list.js';
import { Removal, type Subjects } from '../../server/remains/removal.js';
import type {
  ListRemainsRequest,
  ListRemainsResponseIn,
  RemainsIn,
  RemainsSubject,
} from '../../wire/proto/gen/quorate.js';

/** Each namespace is another pass over every grant and document. */
const maxNamespaces = 16;
/** The search for a caller's own credential cannot pause, because the caller would be denied when it continues. */
const ownSearchMs = 100;
/** A short search finishes even on a host that has stalled. */
const minOwnSteps = 500;

export function onListRemains({ subjects }: ListRemainsRequest, call: UnaryCall<ListRemainsResponseIn>): void {
  const holder = call.machine.auth.holderOf(call.caller.principal);
  const isOwn = ({ password, token }: RemainsSubject) => (password ?? token?.user) === holder?.user.name;
  call.require(holder && !holder.token && subjects.every(isOwn) ? need.status : need.admin);
  const removal = new Removal(subjectsOf(subjects));
  const until = call.waitUntil;
  const isOver = () => performance.now() > until;
  call.readAt(undefined, ({ revision }) =>
    call.inSteps(listRemains(searchOf(call, removal, holder?.user.name), call, isOver), (remains) =>
      call.reply({ header: headerOf(call.replica, revision), remains }),
    ),
  );
}

/**
 * Returns undefined unless the change, which has just been applied, has ended the caller's credential.
 * @param permissions the caller's permissions before the change
 */
export function ownRemains(
  call: Access,
  change: AuthChange,
  caller: string,
  permissions: Permissions,
): RemainsIn | undefined {
  const subjects = subjectsOfChange(change);
  if (!subjects || call.machine.auth.holderOf(call.caller.principal)) return undefined;
  try {
    const search = searchOf(call, new Removal(subjects), caller);
    const until = performance.now() + ownSearchMs;
    let steps = 0;
    return finish(listRemains(search, { permissions }, () => ++steps > minOwnSteps && performance.now() > until));
  } catch {
    // The revocation has succeeded, and must not be reported as failed.
    return { complete: false };
  }
}

function subjectsOfChange(change: AuthChange): Subjects | undefined {
  if (change.action === 'deleteUser') return { users: [change.user] };
  if (change.action === 'setPassword') return { credentials: [{ user: change.user, token: '' }] };
  return change.action === 'revokeToken' ? { credentials: [{ user: change.user, token: change.name }] } : undefined;
}

function searchOf(call: Access, removal: Removal, caller: string | undefined): Search {
  return {
    get machine() {
      return call.machine;
    },
    removal,
    caller,
  };
}

function subjectsOf(subjects: readonly RemainsSubject[]): Subjects {
  checkAtMost('subjects', subjects.length, 'entries', limits.tokens + 1);
  if (subjects.length === 0 || subjects.some(({ subject }) => subject === undefined))
    throw invalidField('subjects', 'must each have a user, a password, a token, lost access or a namespace');
  const namespaces = subjects.flatMap(({ namespace }) => namespace ?? []);
  checkAtMost('subjects', namespaces.length, 'namespaces', maxNamespaces);
  for (const namespace of namespaces) checkNamespace(namespace);
  return {
    users: subjects.flatMap(({ user }) => (user === undefined ? [] : checkAuthName(user, 'user'))),
    credentials: subjects.flatMap(({ password, token }) => {
      if (token) return { user: checkAuthName(token.user, 'user'), token: checkAuthName(token.token, 'token') };
      return password === undefined ? [] : { user: checkAuthName(password, 'password'), token: '' };
    }),
    losers: subjects.flatMap(({ access }) => access?.users ?? []),
    lostGrants: subjects.flatMap(({ access }) => access?.grants.map(parseGrant) ?? []),
    namespaces,
  };
}
