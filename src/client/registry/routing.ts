/** A service's routing settings, and their conversion to and from protobuf. */
import type { AllFields } from '../../base/all-fields.js';
import { type RetryCode, retryCodes, type VersionShare } from '../../base/registry/traffic.js';
import type {
  RetryPolicy as RetryPolicyMessage,
  RoutingIn,
  Routing as RoutingMessage,
} from '../../wire/proto/gen/quorate.js';
import { list } from '../checks.js';

/** When clients retry a failed call to a service. */
export interface RetryPolicy {
  /** The maximum number of attempts, including the first: 2 to 5. Default: 3. */
  readonly maxAttempts?: number;
  /** The gRPC status codes to retry. Default: UNAVAILABLE. */
  readonly codes?: readonly RetryCode[];
}

/** How this library and xDS clients route requests to a service. */
export interface Routing {
  /** The request header that consistent_hash hashes, for consumers that do not choose their own key. */
  readonly hashHeader?: string;
  /** The retry policy for consumers that do not set their own. By default, calls are not retried. */
  readonly retry?: RetryPolicy;
  /** A traffic split between up to 16 versions, adding up to at most 100%. Other versions share the rest. */
  readonly split?: readonly VersionShare[];
}

/** Routing settings with defaults filled in. */
export interface ResolvedRouting extends Routing {
  readonly retry?: Required<RetryPolicy>;
  readonly split: readonly VersionShare[];
}

export function routingMessage({ hashHeader, retry, split }: Routing): RoutingIn {
  return {
    hashHeader,
    retry:
      retry &&
      ({
        maxAttempts: retry.maxAttempts,
        codes: retry.codes && list(retry.codes, 'routing.retry.codes'),
      } satisfies AllFields<RetryPolicyMessage>),
    split: split && list(split, 'routing.split'),
  } satisfies AllFields<RoutingMessage>;
}

export function routingOf({ hashHeader, retry, split }: RoutingMessage): ResolvedRouting {
  // Skip codes that only a newer cluster knows.
  const codes = retryCodes.filter((code) => retry?.codes.includes(code));
  // The omitted fields are present only if they are set.
  return {
    ...(hashHeader !== '' && { hashHeader }),
    ...(retry && codes.length > 0 && { retry: { maxAttempts: retry.maxAttempts, codes } }),
    split: split.map(({ version, percent }) => ({ version, percent })),
  } satisfies AllFields<RoutingMessage, 'hashHeader' | 'retry'>;
}
