/** The users that single sign-on creates. Their roles always follow their groups and their issuer's group map. */
import type { Principal } from '../../../base/ids.js';
import { limits } from '../../../base/limits.js';
import { type Issuer, rolesOfGroups } from '../../model/issuer.js';
import type { SsoAccount, User } from '../../model/users.js';
import type { ErrorResult } from '../types.js';
import type { AuthView } from '../views.js';
import { issuerNotFound, tooMany } from './errors.js';
import type { AuthTable } from './table.js';

/** A person whom an issuer has just authenticated. */
export interface SsoLogin extends Omit<SsoAccount, 'id'> {
  /** Tells the issuer from a new one of the same name, whose subjects are other people. */
  readonly issuerId: Principal;
}

/** Matches only the issuer and the subject, because people can often choose their name or email address. */
export function findSsoUser(auth: AuthView, { issuer, sub }: Pick<SsoAccount, 'issuer' | 'sub'>): User | undefined {
  return auth.users.all(({ sso }) => sso?.issuer === issuer && sso.sub === sub)[0];
}

export function usersOfIssuer(auth: AuthTable, issuer: string): User[] {
  return auth.users.all(({ sso }) => sso?.issuer === issuer);
}

/** Creates the person's user, or replaces its groups. */
export function syncSsoUser(auth: AuthTable, login: SsoLogin): ErrorResult | undefined {
  const { sub, shortName, groups } = login;
  const issuer = auth.issuers.get(login.issuer);
  if (issuer?.id !== login.issuerId || issuer.clientId === '') return issuerNotFound(login.issuer);
  const roles = rolesOfGroups(issuer, groups);
  const known = findSsoUser(auth, login);
  if (known?.sso) {
    auth.users.set(known.name, { ...known, roles, sso: { ...known.sso, groups } });
    return undefined;
  }
  if (auth.users.size >= limits.users) return tooMany('Users', limits.users);
  const wanted = `${issuer.name}/${shortName}`;
  let name = wanted;
  for (let suffix = 2; auth.users.get(name); suffix++) name = `${wanted}-${suffix}`;
  const id = auth.newPrincipal();
  const sso = { id: auth.newPrincipal(), issuer: issuer.name, sub, shortName, groups };
  auth.users.set(name, { id, name, roles, sso });
  return undefined;
}

/** Applies an issuer's new settings to its users. Without a client ID, their sessions end. */
export function updateSsoUsers(auth: AuthTable, before: Issuer, after: Issuer): void {
  const endsSessions = before.clientId !== '' && after.clientId === '';
  for (const user of usersOfIssuer(auth, after.name)) {
    if (!user.sso) continue;
    const roles = rolesOfGroups(after, user.sso.groups);
    if (endsSessions) auth.users.set(user.name, { ...user, roles, sso: { ...user.sso, id: auth.newPrincipal() } });
    else if (roles.join('\n') !== user.roles.join('\n')) auth.users.set(user.name, { ...user, roles });
  }
}
