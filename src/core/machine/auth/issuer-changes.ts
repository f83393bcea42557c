/** Changes to issuers. A rejected change has no effect. */

import { limits } from '../../../base/limits.js';
import { joinAuthorship } from '../../model/authorship.js';
import { discoversKeys, type Issuer, type IssuerSettings, type PublicKey } from '../../model/issuer.js';
import { type Message, message } from '../../model/messages/message.js';
import { shown } from '../../model/validate.js';
import { failure } from '../failure.js';
import type { Parts } from '../parts.js';
import type { ErrorResult } from '../types.js';
import { authorshipOf, madeByCaller } from './authorship.js';
import { deleteToken } from './derived-tokens.js';
import { issuerNotFound, roleNotFound, tooMany } from './errors.js';
import { updateSsoUsers, usersOfIssuer } from './sso-users.js';
import type { AuthTable } from './table.js';
import { isRole } from './user-changes.js';

export interface NewIssuer {
  readonly issuer: string;
  readonly url: string;
  readonly settings: IssuerSettings;
}

export interface IssuerUpdate {
  readonly issuer: string;
  /** If set, it must equal the issuer's URL. */
  readonly url?: string | undefined;
  readonly settings: Partial<IssuerSettings>;
}

export interface FetchedKeys {
  readonly issuer: string;
  /** The issuer's revision when the member started to fetch. */
  readonly revision: number;
  readonly keys: readonly PublicKey[];
}

export function addIssuer(parts: Parts, { issuer: name, url, settings }: NewIssuer): ErrorResult | undefined {
  const { auth } = parts;
  if (auth.issuers.get(name)) return failure('ISSUER_EXISTS', message('issuerExists', shown(name)), { name });
  if (auth.issuers.size >= limits.issuers) return tooMany('Issuers', limits.issuers);
  const error = checkSettings(auth, settings);
  if (error) return error;
  store(auth, { id: auth.newPrincipal(), name, url, ...settings, fetchedKeys: [], ...madeByCaller(parts) });
  return undefined;
}

export function updateIssuer(parts: Parts, { issuer: name, url, settings }: IssuerUpdate): ErrorResult | undefined {
  const { auth } = parts;
  const before = auth.issuers.get(name);
  if (!before) return issuerNotFound(name);
  if (url !== undefined && url !== before.url) return invalid('url', message('issuerUrlFixed'));
  const editor = authorshipOf(parts);
  const after = { ...before, ...settings, ...(editor && { madeBy: joinAuthorship(editor, before.madeBy) }) };
  const error = checkSettings(auth, after);
  if (error) return error;
  // Keys from the previous source must not stay trusted, because the new source may never replace them.
  const hasSameSource = after.inCluster === before.inCluster && discoversKeys(after) === discoversKeys(before);
  store(auth, hasSameSource ? after : { ...after, fetchedKeys: [] });
  updateSsoUsers(auth, before, after);
  return undefined;
}

/** Also deletes the issuer's rules, and the users that it has logged in. */
export function deleteIssuer({ auth, quotas }: Parts, name: string): ErrorResult | undefined {
  if (!auth.issuers.get(name)) return issuerNotFound(name);
  for (const token of auth.tokens.all(({ rule }) => rule?.issuer === name)) deleteToken(auth, token);
  for (const user of usersOfIssuer(auth, name)) {
    auth.users.delete(user.name);
    quotas.delete({ scope: 'user', name: user.name });
  }
  auth.issuers.delete(name);
  return undefined;
}

/** The revision check keeps a slow response from undoing a rotation that another member has already stored. */
export function setIssuerKeys(auth: AuthTable, { issuer: name, revision, keys }: FetchedKeys): ErrorResult | undefined {
  const issuer = auth.issuers.get(name);
  if (issuer?.revision !== revision) return failure('CHANGE_IN_PROGRESS', message('issuerChanged', shown(name)));
  store(auth, { ...issuer, fetchedKeys: keys });
  return undefined;
}

/** Removes a deleted role from the group maps, so that a new role of the same name is not granted by accident. */
export function unmapRole(auth: AuthTable, role: string): void {
  for (const issuer of auth.issuers.all(({ groupMap }) => groupMap.some((each) => each.role === role))) {
    const after = { ...issuer, groupMap: issuer.groupMap.filter((each) => each.role !== role) };
    store(auth, after);
    updateSsoUsers(auth, issuer, after);
  }
}

function store(auth: AuthTable, issuer: Omit<Issuer, 'revision'>): void {
  auth.issuers.set(issuer.name, { ...issuer, revision: auth.revision + 1 });
}

/** Checks what depends on the state or on several settings. The member has checked each setting by itself. */
function checkSettings(auth: AuthTable, settings: IssuerSettings): ErrorResult | undefined {
  const { audience, clientId, encryptedSecret, inCluster, staticKeys, groupMap } = settings;
  if (audience === '' && clientId === '') return invalid('audience', message('issuerUnused'));
  if (encryptedSecret !== '' && clientId === '') return invalid('client_id', message('secretWithoutClient'));
  if (inCluster && staticKeys.length > 0) return invalid('jwks', message('twoKeySources'));
  const missing = groupMap.find(({ role }) => !isRole(auth, role));
  return missing && roleNotFound(missing.role);
}

function invalid(field: string, reason: Message): ErrorResult {
  return failure('INVALID_FIELD', reason, { field });
}
