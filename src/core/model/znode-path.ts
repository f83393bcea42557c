/** Paths of ZooKeeper's nodes. The path of a znode is its key, so it has one character for each byte of UTF-8. */
import { type Key, keyBytes } from '../../base/ids.js';
import { limits } from '../../base/limits.js';
import { RESERVED_ROOT } from '../../base/ranges.js';

export const ROOT = '/' as Key;
/** Always there, empty and read-only. Curator would connect to any address that it finds in the second. */
export const systemPaths = ['/zookeeper', '/zookeeper/config', '/zookeeper/quota'] as Key[];

const segments = new RegExp(String.raw`^(?:/(?!\.\.?(?:/|$))[ -.0-~\x80-\xff]+){1,${limits.znodeDepth}}$`);
const beyondAscii = /[\x80-\xff]/;
/** Bytes that are no UTF-8 are decoded to U+FFFD, which is among these. */
const forbidden = /[\x80-\x9f\ud800-\uf8ff\ufff0-\uffff]/;
const setApart = new RegExp(`^(?:/zookeeper|${RESERVED_ROOT.slice(0, -1)})(?:/|$)`);

export function isPath(key: Key): boolean {
  if (key.length > limits.znodePathBytes || !segments.test(key)) return key === ROOT;
  return !beyondAscii.test(key) || !forbidden.test(keyBytes(key).toString());
}

/** All that ZooKeeper asks of a path before it looks for the parent. */
export function namesParent(path: Key): boolean {
  return path.includes('/') && !path.includes('\0');
}

/** Keys there are no znodes, and no znode can be made there. */
export function isSetApart(key: Key): boolean {
  return setApart.test(key);
}

export function isZnode(key: Key): boolean {
  return key.startsWith(ROOT) && !isSetApart(key) && isPath(key);
}

export function isBuiltIn(path: Key): boolean {
  return path === ROOT || systemPaths.includes(path);
}

export function parentOf(path: Key): Key {
  const slash = path.lastIndexOf('/');
  return slash > 0 ? (path.slice(0, slash) as Key) : ROOT;
}

/** What the paths of its children begin with. */
export function childPrefix(path: Key): Key {
  return path === ROOT ? ROOT : (`${path}/` as Key);
}
