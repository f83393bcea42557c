/** Reads a person's name and groups from what the issuer returned. */
import { isObject } from '../../base/json/json-object.js';
import { limits } from '../../base/limits.js';
import { type Claims, claimAt } from '../../core/model/claims.js';
import type { Issuer } from '../../core/model/issuer.js';
import { IssuerError, loginRejected } from '../../validation/issuer-error.js';
import type { IssuedTokens } from './oauth-client.js';

export interface Person {
  readonly sub: string;
  readonly shortName: string;
  /** Undefined if the issuer sent no such claim. */
  readonly groups: readonly string[] | undefined;
}

const maxNameLength = 64;

/**
 * @throws IssuerError
 * @throws QuorateError SSO_REJECTED
 */
export async function readPerson({ groupsClaim }: Issuer, { claims, userInfo }: IssuedTokens): Promise<Person> {
  const { sub } = claims;
  if (sub === '' || sub.length > limits.labelLength || /[\p{Cc}\p{Cs}]/u.test(sub))
    throw new IssuerError('the "sub" claim of its ID token is not valid');
  const listed = claimAt(claims, groupsClaim);
  if (listed === undefined && hasOverage(claims))
    throw loginRejected(
      'Microsoft Entra ID omitted your groups, because you have too many (group overage); an administrator can make it send only the groups that are assigned to the application, or map app roles with "quorate issuer set NAME --groups-claim roles"',
    );
  // Some issuers put everything but the subject in UserInfo.
  const more = listed === undefined || nameIn(claims) === undefined ? await userInfo() : {};
  const groups = listed ?? claimAt(more, groupsClaim);
  return {
    sub,
    shortName: nameIn(claims) ?? nameIn(more) ?? sanitizeName(sub),
    groups: groups === undefined ? undefined : [groups].flat().filter((group) => typeof group === 'string'),
  };
}

function hasOverage({ _claim_names: moved, hasgroups }: Claims): boolean {
  return (isObject(moved) && 'groups' in moved) || hasgroups === true;
}

/** Omits the domain, so that `ann@example.com` and the local user `ann` count as one person in reviews. */
function nameIn({ preferred_username: name, email }: Claims): string | undefined {
  const names = [name, email].flatMap((each) => (typeof each === 'string' && each.split('@')[0]) || []);
  return names.map(sanitizeName)[0];
}

/** A colon would break HTTP Basic and ZooKeeper's ACLs, and a slash could imitate another kind of user. */
function sanitizeName(name: string): string {
  const characters = [
    ...name
      .slice(0, 4 * maxNameLength)
      .normalize('NFKC')
      .toLowerCase(),
  ].slice(0, maxNameLength);
  return characters.join('').replace(/[^\p{L}\p{M}\p{N}._-]/gu, '-');
}
