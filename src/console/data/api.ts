/** A typed client for /api/v1. The types come from the same route table that the server uses. */

import { changeHeader, formatChangeHeader } from '../../base/change-header.js';
import type { Reason } from '../../base/errors.js';
import type { Failure } from '../../wire/http/common.js';
import type { Input, Output, RouteName } from '../../wire/http/routes.js';
import { Store } from './store.js';

/**
 * The request timeout. It exceeds the time that a member waits for a quorum, so that the member's error arrives first.
 */
const timeoutMs = 15_000;
const unknownOutcomes: readonly string[] = ['NO_QUORUM', 'OUTCOME_UNKNOWN', 'MEMBER_STOPPING'] satisfies Reason[];

/** While authentication is disabled, every write is recorded with the author `console`. */
const writeHeaders = { 'content-type': 'application/json', [changeHeader]: formatChangeHeader({ author: 'console' }) };

/** Counts the responses from members that are cut off. */
export const staleReads = new Store(0);

export class ApiError extends Error {
  /** For a multi-part write, describes the parts that succeeded before this error. */
  progress: string | undefined;

  /**
   * @param status The HTTP status, or 0 if there was no response.
   * @param reason The error reason (see docs/reference/errors.md), or undefined if the response had none.
   */
  constructor(
    message: string,
    readonly status: number,
    readonly reason?: string,
    readonly metadata: Failure['metadata'] = {},
  ) {
    super(message);
  }

  static of(thrown: unknown): ApiError {
    if (thrown instanceof ApiError) return thrown;
    throw thrown;
  }

  /** True if retrying the request may succeed. */
  get isTransient(): boolean {
    return this.status === 0 || this.status === 429 || this.status >= 500;
  }

  /** True if the write may have been applied despite this error. */
  get outcomeUnknown(): boolean {
    if (this.reason === undefined) return this.isTransient;
    return unknownOutcomes.includes(this.reason) || this.status === 500 || this.status === 504;
  }
}

/**
 * @param waitMs How long the member may wait for someone else. It is added to the timeout.
 * @throws ApiError
 */
export async function api<Name extends RouteName>(route: Name, input: Input<Name>, waitMs = 0): Promise<Output<Name>> {
  const [url, request] = requestOf(route, input);
  try {
    const response = await fetch(url, {
      ...request,
      cache: 'no-store',
      signal: AbortSignal.timeout(timeoutMs + waitMs),
    });
    if (response.headers.has('quorate-stale-ms')) staleReads.set(staleReads.value + 1);
    if (response.ok) return await response.json();
    throw await failureOf(response);
  } catch (error) {
    throw error instanceof ApiError ? error : new ApiError(`No response from ${location.host}`, 0);
  }
}

function requestOf(route: RouteName, input: object): [string, RequestInit] {
  const [method, pattern = ''] = route.split(' ');
  const fields = new Map(Object.entries(input).filter(([, value]) => value !== undefined));
  const path = `/api/v1${pattern}`.replace(/\{(\w+)\.*\}/g, (_, name: string) => {
    const value = encodeURIComponent(fields.get(name));
    // Browsers resolve these segments, even if they are percent-encoded, so the request would reach another route.
    if (value === '.' || value === '..')
      throw new ApiError(`A URL cannot contain the name "${value}": use the CLI`, 400);
    fields.delete(name);
    return value;
  });
  if (method === 'GET') return [fields.size > 0 ? `${path}?${new URLSearchParams([...fields])}` : path, {}];
  return [path, { method, headers: writeHeaders, body: JSON.stringify(Object.fromEntries(fields)) }];
}

/** Parses an error response. The HTTP listener rejects requests in plain text, and a proxy may use any format. */
async function failureOf(response: Response): Promise<ApiError> {
  const { status } = response;
  const type = response.headers.get('content-type') ?? '';
  if (type.startsWith('text/plain')) return new ApiError((await response.text()).trim(), status);
  const failure: Partial<Failure> = type.startsWith('application/json') ? await response.json() : {};
  return new ApiError(
    failure.message ?? `The request failed with status ${status}`,
    status,
    failure.reason,
    failure.metadata,
  );
}
