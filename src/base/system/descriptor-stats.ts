import { type BigIntStats, fstatSync } from 'node:fs';

/**
 * Like `fstatSync`, for a descriptor that may be a pipe or socket. A result without `bigint` stays in a buffer that Node's
 * `realpathSync` reads, so `require` would stop resolving symbolic links, and miss the dependencies of linked packages.
 */
export function descriptorStats(fd: number): BigIntStats {
  return fstatSync(fd, { bigint: true });
}
