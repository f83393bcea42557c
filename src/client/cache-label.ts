/** Records where a cache file's content came from, and decides whether a client may use it. */
import type { Log } from '../base/log.js';
import { warn } from './warnings.js';

export interface CacheOrigin {
  /** The cluster's lineage (base/lineage.ts), if it is known. */
  readonly cluster?: string | undefined;
  /** The ID of that cluster's era, which changes with a restore. The field name is part of the file format. */
  readonly timeline?: number | undefined;
  /** The configured endpoints. Missing in a file that 0.5.0 or a person wrote. */
  readonly endpoints?: readonly string[] | undefined;
}

export interface CacheLabel extends CacheOrigin {
  /** When the content was known to be current, in Unix milliseconds. */
  readonly asOfMs: number;
}

/** Returns the reason why a client must ignore a file, if there is one. Any response may change the result. */
export function mismatchOf({ cluster, endpoints }: CacheOrigin, own: CacheOrigin): string | undefined {
  if (!endpoints) return undefined;
  if (cluster && own.cluster) return cluster === own.cluster ? undefined : 'it is from another cluster';
  if (endpoints.some((endpoint) => own.endpoints?.includes(endpoint))) return undefined;
  return `it shares no endpoint with this client, and was written for ${endpoints.join()}`;
}

export function ageOf({ asOfMs }: CacheLabel): string {
  return `${Math.max(0, Math.floor((Date.now() - asOfMs) / 1_000))}s`;
}

/** Running on old data, or not starting, must never go unexplained. */
export function warnAboutCache(log: Log, fields: Record<string, string | number | undefined>, message: string): void {
  warn(log, { code: 'QUORATE_CACHE', message, fields });
}
