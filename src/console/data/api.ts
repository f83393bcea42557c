/** Calls of /api/v1, typed by the table that the member's routes are made from. */

import type { Reason } from '../../base/errors.js';
import type { Failure } from '../../wire/http/common.js';
import type { Input, Output, RouteName } from '../../wire/http/routes.js';

/** Longer than a member waits for a majority. */
const timeoutMs = 15_000;
const unknownOutcomes: readonly string[] = ['NO_QUORUM', 'OUTCOME_UNKNOWN', 'MEMBER_STOPPING'] satisfies Reason[];

export class ApiError extends Error {
  /** Of a write of several parts: what was changed before this. */
  progress: string | undefined;

  /**
   * @param status of HTTP; 0: no answer came
   * @param reason as in docs/reference/errors.md; undefined if no member gave one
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

  /** The same call may succeed later. */
  get mayPass(): boolean {
    return this.status === 0 || this.status === 429 || this.status >= 500;
  }

  /** A write that ends so may have been made. */
  get outcomeUnknown(): boolean {
    if (this.reason === undefined) return this.mayPass;
    return unknownOutcomes.includes(this.reason) || this.status === 500 || this.status === 504;
  }
}

/** @throws ApiError */
export async function api<Name extends RouteName>(route: Name, input: Input<Name>): Promise<Output<Name>> {
  const [url, request] = requestOf(route, input);
  try {
    const response = await fetch(url, { ...request, cache: 'no-store', signal: AbortSignal.timeout(timeoutMs) });
    if (response.ok) return await response.json();
    throw await failureOf(response);
  } catch (error) {
    throw error instanceof ApiError ? error : new ApiError(`No answer came from ${location.host}`, 0);
  }
}

function requestOf(route: RouteName, input: object): [string, RequestInit] {
  const [method, pattern = ''] = route.split(' ');
  const fields = new Map(Object.entries(input).filter(([, value]) => value !== undefined));
  const path = `/api/v1${pattern}`.replace(/\{(\w+)\.*\}/g, (_, name: string) => {
    const value = encodeURIComponent(fields.get(name));
    fields.delete(name);
    return value;
  });
  if (method === 'GET') return [fields.size > 0 ? `${path}?${new URLSearchParams([...fields])}` : path, {}];
  return [
    path,
    { method, headers: { 'content-type': 'application/json' }, body: JSON.stringify(Object.fromEntries(fields)) },
  ];
}

/** The port itself refuses in plain text, and a proxy in any way. */
async function failureOf(response: Response): Promise<ApiError> {
  const { status } = response;
  const type = response.headers.get('content-type') ?? '';
  if (type.startsWith('text/plain')) return new ApiError((await response.text()).trim(), status);
  const failure: Partial<Failure> = type.startsWith('application/json') ? await response.json() : {};
  return new ApiError(failure.message ?? `The answer has status ${status}`, status, failure.reason, failure.metadata);
}
