/**
 * The records of `quorate apply`. The key of an ownership record is `{root}{name}\0{kind}\0{directory}`, and its value is
 * a digest. That of a document has none, so listing them reads nothing from disk.
 */
import { decodeJson } from '../../base/bytes.js';
import { type Key, keyOfText } from '../../base/ids.js';
import { prefixRange } from '../../base/ranges.js';
import { splitNamespace } from './config-keys.js';
import { coveredBy } from './config-schema.js';
import { need, type RequiredPermission } from './grant.js';

/** For the resources that tenants can write. These records count toward their namespace's quota. */
export const OWNER_ROOT = '/quorate/owner/';
/** For the resources that only administrators can write. */
export const ADMIN_OWNER_ROOT = '/quorate/admin-owner/';
/** Holds each directory's record. */
export const DIRECTORY_ROOT = '/quorate/directory/';
export const DIRECTORY_LOCK_ROOT = '/quorate/directory-lock/';

export interface ResourceRef {
  readonly kind: string;
  readonly name: string;
}

export interface OwnedResource extends ResourceRef {
  readonly directory: string;
  /** Identifies the state in which the last apply left the resource. */
  readonly digest?: string;
}

/** See the protobuf message. Version 0.4.0 recorded only the hash and the time. */
export interface AppliedCommit {
  readonly hash: string;
  readonly timeMs: number;
  readonly repository?: string;
  readonly branch?: string;
  readonly path?: string;
}

/** Stored as JSON. The hash is empty if the directory has never been applied from a checkout. */
export interface DirectoryRecord extends AppliedCommit {
  readonly settledRevision?: number;
  /** The namespace in which it last pruned or disowned something. A directory that owns nothing is removed with it. */
  readonly prunedIn?: string;
}

/** Stored as JSON, with a lease. */
export interface DirectoryLock {
  readonly token: string;
  readonly user: string;
}

export function parseDirectoryRecord(record: Uint8Array | undefined): DirectoryRecord {
  return record ? decodeJson<DirectoryRecord>(record) : { hash: '', timeMs: 0 };
}

export function parseDirectoryLock(record: Uint8Array): DirectoryLock {
  return decodeJson<DirectoryLock>(record);
}

export function isTenantKind(kind: string): boolean {
  return kind === 'document' || kind === 'schema' || kind === 'service';
}

/** Returns undefined if the resource belongs to no namespace. */
export function namespaceOfResource({ kind, name }: ResourceRef): string | undefined {
  if (kind === 'quota') return /^namespace ([^/]+)/.exec(name)?.[1];
  return isTenantKind(kind) || kind === 'policy' || kind === 'namespace' ? name.split('/', 1)[0] : undefined;
}

/** Returns the permission to read or to change a resource. Any kind that is not listed needs `admin`. */
export function permissionFor(verb: 'read' | 'write', { kind, name }: ResourceRef): RequiredPermission {
  const { namespace, key } = splitNamespace(name) ?? { namespace: name, key: '*' };
  if (kind === 'document') return need.document(verb, namespace, key);
  if (kind === 'service') return need.service(verb === 'read' ? 'read' : 'manage', namespace, key);
  if (verb === 'write') return kind === 'schema' ? coveredBy('write', { namespace, pattern: key }) : need.admin;
  const isRule = kind === 'schema' || kind === 'policy' || kind === 'namespace';
  return isRule ? need.some(coveredBy('read', { namespace, pattern: key })) : need.admin;
}

export function ownerKey(resource: OwnedResource): Key {
  return (ownerPrefix(resource) + resource.directory) as Key;
}

/** Returns the range that holds a resource's ownership record, if it has one. */
export function ownerRange(resource: ResourceRef): { readonly key: Key; readonly end: Key } {
  return prefixRange(ownerPrefix(resource));
}

function ownerPrefix({ kind, name }: ResourceRef): Key {
  return keyOfText(`${isTenantKind(kind) ? OWNER_ROOT : ADMIN_OWNER_ROOT}${name}\0${kind}\0`);
}

/** Returns undefined if the key is not an ownership record. */
export function parseOwnerKey(key: Key): OwnedResource | undefined {
  const root = [OWNER_ROOT, ADMIN_OWNER_ROOT].find((each) => key.startsWith(each));
  if (root === undefined) return undefined;
  const [name = '', kind = '', directory = ''] = Buffer.from(key.slice(root.length), 'latin1').toString().split('\0');
  return { kind, name, directory };
}
