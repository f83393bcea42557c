/** ZooKeeper paths. A znode's path is its key, so the string has one character per UTF-8 byte. */
import { type Key, keyBytes } from '../../base/ids.js';
import { limits } from '../../base/limits.js';
import { RESERVED_ROOT } from '../../base/ranges.js';

export const ROOT = '/' as Key;
/**
 * ZooKeeper's system znodes always exist and are read-only. They stay empty, because Curator would connect to any
 * address in /zookeeper/config.
 */
export const systemPaths = ['/zookeeper', '/zookeeper/config', '/zookeeper/quota'] as Key[];

const segments = new RegExp(String.raw`^(?:/(?!\.\.?(?:/|$))[ -.0-~\x80-\xff]+){1,${limits.znodeDepth}}$`);
const maxShownLength = 512;
const beyondAscii = /[\x80-\xff]/;
/** Characters that ZooKeeper forbids. Invalid UTF-8 decodes to U+FFFD, which is in this set. */
const forbidden = /[\x80-\x9f\ud800-\uf8ff\ufff0-\uffff]/;
const reservedPaths = new RegExp(`^(?:/zookeeper|${RESERVED_ROOT.slice(0, -1)})(?:/|$)`);

export function isPath(key: Key): boolean {
  if (key.length > limits.znodePathBytes || !segments.test(key)) return key === ROOT;
  return !beyondAscii.test(key) || !forbidden.test(keyBytes(key).toString());
}

/** The only validation that ZooKeeper does on a path before it looks up the parent. */
export function hasParentPath(path: Key): boolean {
  return path.includes('/') && !path.includes('\0');
}

/**
 * Returns true for keys under /zookeeper or the reserved prefix. They are not znodes, and none can be created there.
 */
export function isReservedPath(key: Key): boolean {
  return reservedPaths.test(key);
}

export function isZnode(key: Key): boolean {
  return key.startsWith(ROOT) && !isReservedPath(key) && isPath(key);
}

export function isBuiltIn(path: Key): boolean {
  return path === ROOT || systemPaths.includes(path);
}

/** Returns a valid path for a log message, truncated if it is long. */
export function pathText(path: Key): string {
  const text = keyBytes(path).toString();
  return text.length > maxShownLength ? `${text.slice(0, maxShownLength)}…` : text;
}

export function parentOf(path: Key): Key {
  const slash = path.lastIndexOf('/');
  return slash > 0 ? (path.slice(0, slash) as Key) : ROOT;
}

/** Returns the common prefix of the paths of a znode's children. */
export function childPrefix(path: Key): Key {
  return path === ROOT ? ROOT : (`${path}/` as Key);
}
