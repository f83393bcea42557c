/** ZooKeeper's access control lists. */
import { isIPv4 } from 'node:net';
import { limits } from '../../base/limits.js';

export const Permission = { read: 1, write: 2, create: 4, delete: 8, admin: 16, all: 31 } as const;

export interface ZnodeIdentity {
  readonly scheme: string;
  readonly id: string;
}

export interface AclEntry extends ZnodeIdentity {
  readonly permissions: number;
}

export type Acl = readonly AclEntry[];

export const OPEN_ACL: Acl = [{ permissions: Permission.all, scheme: 'world', id: 'anyone' }];
export const READ_ONLY_ACL: Acl = [{ permissions: Permission.read, scheme: 'world', id: 'anyone' }];
/** The identity of administrators, which bypasses all ACLs. */
export const SUPER: ZnodeIdentity = { scheme: 'super', id: '' };

/**
 * Returns true if the ACL gives the permission to one of the identities.
 * @param permissions a bit mask. Any one of its permissions is enough.
 */
export function permits(acl: Acl, permissions: number, identities: readonly ZnodeIdentity[]): boolean {
  if (acl === OPEN_ACL || identities.some(({ scheme }) => scheme === SUPER.scheme)) return true;
  return acl.some(
    (entry) =>
      (entry.permissions & permissions) !== 0 &&
      (entry.scheme === 'world' || identities.some((identity) => matches(entry, identity))),
  );
}

function matches(entry: ZnodeIdentity, { scheme, id }: ZnodeIdentity): boolean {
  if (entry.scheme !== scheme) return false;
  if (scheme !== 'ip') return entry.id === id;
  const [network, caller] = [subnetOf(entry.id), subnetOf(id)];
  if (!network || !caller) return false;
  return network.bits === 0 || (network.address ^ caller.address) >>> (32 - network.bits) === 0;
}

function subnetOf(text: string): { address: number; bits: number } | undefined {
  const [, host = '', bits = '32'] = /^([\d.]+)(?:\/(\d\d?))?$/.exec(text) ?? [];
  if (!isIPv4(host) || Number(bits) > 32) return undefined;
  return { address: host.split('.').reduce((sum, byte) => (sum << 8) | Number(byte), 0), bits: Number(bits) };
}

/**
 * Resolves an ACL from a client to its stored form. Returns undefined if the ACL is invalid.
 * @param own the caller's identities, which replace entries with the `auth` scheme
 */
export function resolvedAcl(sent: Acl, own: readonly ZnodeIdentity[]): Acl | undefined {
  if (isOpen(sent)) return OPEN_ACL;
  if (!fitsLimits(sent)) return undefined;
  const distinct = new Map(sent.map((entry) => [`${entry.permissions} ${entry.scheme} ${entry.id}`, entry]));
  const acl = [...distinct.values()].flatMap((entry) =>
    entry.scheme === 'auth' && own.length > 0 ? own.map((identity) => ({ ...entry, ...identity })) : [entry],
  );
  return fitsLimits(acl) && acl.every(isKnownIdentity) ? acl : undefined;
}

export function fitsLimits(acl: Acl): boolean {
  if (acl.length === 0 || acl.length > limits.znodeAclEntries) return false;
  return acl.every(({ scheme, id }) => scheme.length + id.length <= limits.znodeIdentityLength);
}

export function isKnownIdentity({ scheme, id }: ZnodeIdentity): boolean {
  if (scheme === 'world') return id === 'anyone';
  if (scheme === 'digest') return /^[^:]*:[^:]+$/.test(id);
  if (scheme === 'ip') return subnetOf(id) !== undefined;
  // ZooKeeper requires the syntax of a Kerberos principal.
  if (scheme === 'sasl') return !id.includes('@') || /^[^/@]*(?:\/[^/@]*)?@[^/@]*$/.test(id);
  return scheme === 'user' && id !== '';
}

/** Returns true if the ACL keeps some clients from reading or changing the znode or its children. */
export function isRestrictive(acl: Acl): boolean {
  const granted = acl.reduce((all, { scheme, permissions }) => (scheme === 'world' ? all | permissions : all), 0);
  return (Permission.all & ~Permission.admin & ~granted) !== 0;
}

function isOpen(acl: Acl): boolean {
  const only = acl.length === 1 ? acl[0] : undefined;
  return only?.permissions === Permission.all && only.scheme === 'world' && only.id === 'anyone';
}

/** Encodes the open ACL, which nearly all znodes have, as an empty list for the log and for storage. */
export function packedAcl(acl: Acl): AclEntry[] {
  return isOpen(acl) ? [] : [...acl];
}

export function unpackedAcl(packed: Acl): Acl {
  return packed.length === 0 ? OPEN_ACL : packed.map(({ permissions, scheme, id }) => ({ permissions, scheme, id }));
}
