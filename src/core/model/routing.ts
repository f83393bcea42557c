/** A service's routing settings: the hash header, the retry policy and the traffic split. */
import type { AllFields } from '../../base/all-fields.js';
import { limits } from '../../base/limits.js';
import { remainingPercent, retryCodes, type VersionShare } from '../../base/registry/traffic.js';
import type { RetryPolicy, Routing } from '../../wire/proto/gen/quorate.js';
import { checkAtMost, checkLabel, invalidField, shown } from './validate.js';

/** Stored routing settings as proto3 JSON. */
export interface RoutingJson {
  readonly hashHeader?: string;
  readonly retry?: { readonly maxAttempts: number; readonly codes: readonly string[] };
  readonly split?: readonly VersionShare[];
}

const defaultAttempts = 3;

/** @throws QuorateError INVALID_FIELD */
export function checkRouting({ hashHeader, retry, split }: Routing, field: string): void {
  if (hashHeader !== '') checkHashHeader(hashHeader, `${field}.hash_header`);
  if (retry) checkRetry(retry, `${field}.retry`);
  checkSplit(split, `${field}.split`);
}

/** Converts validated settings to their stored form, with defaults filled in. */
export function routingJson({ hashHeader, retry, split }: Routing): RoutingJson {
  return {
    hashHeader: hashHeader.toLowerCase() || undefined,
    retry: retry
      ? ({
          maxAttempts: retry.maxAttempts || defaultAttempts,
          codes: retry.codes.length > 0 ? retryCodes.filter((code) => retry.codes.includes(code)) : ['UNAVAILABLE'],
        } satisfies AllFields<RetryPolicy>)
      : undefined,
    split: split.length > 0 ? split.map(({ version, percent }) => ({ version, percent })) : undefined,
  } satisfies AllFields<Routing>;
}

export function routingFromJson({ hashHeader = '', retry, split = [] }: RoutingJson = {}): Routing {
  return {
    hashHeader,
    retry: retry ? { ...retry, codes: [...retry.codes] } : null,
    split: [...split],
  } satisfies AllFields<Routing>;
}

function checkHashHeader(name: string, field: string): void {
  checkAtMost(field, name.length, 'characters', limits.hashHeaderLength);
  if (!/^[\w.-]+$/.test(name))
    throw invalidField(field, `${shown(name)} must contain only ASCII letters, digits, "-", "_" and "."`);
  if (/^grpc-|-bin$/i.test(name))
    throw invalidField(
      field,
      `${shown(name)} must not start with "grpc-" or end with "-bin", which gRPC does not hash`,
    );
}

function checkRetry({ maxAttempts, codes }: RetryPolicy, field: string): void {
  if (maxAttempts !== 0 && (maxAttempts < 2 || maxAttempts > limits.maxRetryAttempts))
    throw invalidField(
      `${field}.max_attempts`,
      `${maxAttempts} must be 2 to ${limits.maxRetryAttempts}, including the first attempt`,
    );
  const unknown = codes.find((code) => !retryCodes.some((known) => known === code));
  if (unknown !== undefined)
    throw invalidField(`${field}.codes`, `${shown(unknown)} must be one of ${retryCodes.join(', ')}`);
}

function checkSplit(split: readonly VersionShare[], field: string): void {
  checkAtMost(field, split.length, 'versions', limits.splitVersions);
  const seen = new Set<string>();
  for (const [at, { version, percent }] of split.entries()) {
    if (version === '') throw invalidField(`${field}[${at}].version`, 'must not be empty');
    checkLabel(version, `${field}[${at}].version`);
    if (seen.has(version)) throw invalidField(field, `lists version ${shown(version)} twice`);
    seen.add(version);
    if (!(percent >= 0 && percent <= 100) || Math.round(percent * 100) / 100 !== percent)
      throw invalidField(`${field}[${at}].percent`, `${percent} must be 0 to 100, with at most two decimal places`);
  }
  const rest = remainingPercent(split);
  if (rest < 0) throw invalidField(field, `adds up to ${Number((100 - rest).toFixed(2))}%, but must not exceed 100%`);
}
