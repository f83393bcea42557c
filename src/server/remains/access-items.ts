/** Finds the credentials, grants and webhooks that remain. */

import { NEVER_MS } from '../../base/auth/never.js';
import { formatInstant } from '../../base/text/instant.js';
import { visibleName } from '../../base/text/visible-name.js';
import { wallNow } from '../../base/wall-clock.js';
import { need } from '../../core/model/grant.js';
import { grantText } from '../../core/model/grant-text.js';
import type { Token } from '../../core/model/users.js';
import { reachOf } from '../namespaces/grant-reach.js';
import { authorsText, type Finder, type Found, type Search } from './finder.js';

const adminOnly = [need.admin];

export const tokens: Finder = function* (search) {
  const nowMs = wallNow();
  // A derived token ends with its rule.
  for (const token of search.machine.auth.tokens.all(({ derived, expiresAtMs }) => !derived && expiresAtMs > nowMs)) {
    const { user, name, rule, expiresAtMs, madeBy } = token;
    const cause = creatorOf(search, token) ?? namespaceOf(search, token);
    if (!cause) {
      yield !madeBy && search.removal.mayBeCreator(search.machine.auth) ? 'unattributed' : undefined;
      continue;
    }
    const expiry = expiresAtMs === NEVER_MS ? 'never expires' : `is valid until ${formatInstant(expiresAtMs)}`;
    const description = `${rule ? 'rule' : 'token'} ${visibleName(name)} of ${visibleName(user)} ${cause.text}, and ${expiry}`;
    const needs = user === search.caller ? [] : adminOnly;
    yield { kind: 'token', name, details: [user], description, manual: cause.isShared, needs };
  }
};

interface Cause {
  readonly text: string;
  readonly isShared: boolean;
}

function creatorOf({ machine, removal }: Search, { user, rule, madeBy, createdAtMs }: Token): Cause | undefined {
  if (!madeBy) {
    const text = 'may have been created with the old password';
    return !rule && removal.hasEnded({ user, token: '' }) ? { text, isShared: false } : undefined;
  }
  // Users need no permission for their own tokens, which are also limited by their roles.
  const author = madeBy.find(
    (each) => removal.hasEnded(each) || (each.user !== user && removal.hasLost(machine.auth, each.user, adminOnly)),
  );
  const text = author && `was created by ${authorsText(madeBy, author)} at ${formatInstant(createdAtMs ?? 0)}`;
  return text ? { text, isShared: false } : undefined;
}

function namespaceOf(search: Search, { grants }: Token): Cause | undefined {
  const naming = grants.filter((grant) => reachOf(search.removal.namespaces, grant));
  if (!naming[0]) return undefined;
  const isShared = grants.some((grant) => 'verb' in grant && reachOf(search.removal.namespaces, grant) !== 'only');
  return { text: `has the grant "${grantText(naming[0])}"`, isShared };
}

export const grants: Finder = function* (search) {
  if (search.removal.namespaces.size === 0) return;
  for (const role of search.machine.auth.roles.all()) {
    for (const grant of role.grants) {
      const reach = reachOf(search.removal.namespaces, grant);
      if (!reach) continue;
      const [text, manual] = [grantText(grant), reach === 'wider'];
      const description = `role ${visibleName(role.name)} has the grant "${text}"${manual ? ', which also covers other namespaces' : ''}`;
      yield { kind: 'grant', name: role.name, details: [text], description, manual, needs: adminOnly };
    }
    yield;
  }
};

/** Whoever has set a password may still know it. */
export const passwords: Finder = function* (search) {
  if (!search.removal.hasAuthors) return;
  for (const { name, password, sasl } of search.machine.auth.users.all()) {
    const all = [
      ['password', 'password', password?.madeBy?.filter(({ user, token }) => user !== name || token !== '')],
      ['sasl-password', 'SASL password', sasl?.madeBy],
    ] as const;
    for (const [kind, noun, authors = []] of all) {
      const author = search.removal.authorAmong(search.machine.auth, authors, adminOnly);
      if (!author) continue;
      const description = `the ${noun} of ${visibleName(name)} was set by ${authorsText(authors, author)}`;
      yield { kind, name, description, manual: true, needs: adminOnly };
    }
    yield;
  }
};

export const issuers: Finder = function* ({ machine: { auth }, removal }) {
  for (const { name, madeBy = [] } of auth.issuers.all()) {
    const author = removal.authorAmong(auth, madeBy, adminOnly);
    if (!author) continue;
    const description = `issuer ${name} was added or changed by ${authorsText([], author)}, and decides who can log in`;
    yield { kind: 'issuer', name, description, manual: true, needs: adminOnly };
  }
};

export const webhooks: Finder = function* ({ machine: { auth, webhooks: table }, removal }) {
  for (const { name, url, namespaces, madeBy = [] } of table.all) {
    const author = removal.authorAmong(auth, madeBy, adminOnly);
    const removed = namespaces.filter((each) => removal.namespaces.has(each));
    if (!author && removed.length === 0) continue;
    // The rest of a URL can be a credential.
    const { origin } = new URL(url);
    const description = author
      ? `webhook ${name} sends events to ${origin}, as set by ${authorsText(madeBy, author)}`
      : `webhook ${name} sends the events of ${removed.join(', ')} to ${origin}`;
    const details = author ? [] : namespaces.filter((each) => !removed.includes(each));
    yield { kind: 'webhook', name, details, description, needs: adminOnly };
  }
};

/** The credentials of a deleted user that the cluster has not issued, and so cannot revoke. */
export const outsideLogins: Finder = function* ({ machine: { auth }, removal }): Iterable<Found> {
  const issuers = auth.issuers.all(({ clientId }) => clientId !== '');
  for (const name of removal.users) {
    const issuer = issuers.find((each) => name.startsWith(`${each.name}/`));
    const description = issuer
      ? `${visibleName(name)} can log in again with single sign-on, until the account is disabled at issuer ${issuer.name}`
      : `any client certificate for ${visibleName(name)} stays valid, and logs in again if a user of that name is added`;
    yield { kind: issuer ? 'sso' : 'certificate', name, description, manual: true, needs: [] };
  }
};
