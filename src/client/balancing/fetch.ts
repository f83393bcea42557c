/** fetch() for a service: picks an instance, and retries on another one if that is safe. */
import { setLongTimeout } from '../../base/async/timers.js';
import { invalidArgument, milliseconds, numberAtLeast, text } from '../checks.js';
import { isStuckConnecting, traceConnectAttempts } from './connect-attempts.js';
import type { Picked, ServicePicker } from './service-picker.js';

/** Options for `ServicePicker.fetch`, in addition to those of fetch(). */
export interface FetchOptions extends RequestInit {
  /** The hash key for consistent_hash, such as a user ID. Defaults to the value of the service's hash header. */
  readonly key?: string | undefined;
  /** The maximum number of attempts. Defaults to the service's retry policy, or else to 3. */
  readonly attempts?: number | undefined;
  /** How long each attempt waits for the response headers, in milliseconds. Default: 10,000. */
  readonly attemptMs?: number | undefined;
  /** The URL scheme. Default: `http`. */
  readonly scheme?: 'http' | 'https' | undefined;
}

/** Methods that are safe to repeat (RFC 9110, 9.2.2). */
const idempotentMethods = new Set(['GET', 'HEAD', 'OPTIONS', 'PUT', 'DELETE']);
const retryableStatuses = new Set([502, 503, 504]);

/** @internal */
export async function fetchFrom(
  picker: Pick<ServicePicker, 'pick'>,
  service: string,
  path: string,
  { key, attempts, attemptMs = 10_000, scheme = 'http', ...init }: FetchOptions,
): Promise<Response> {
  // Anything else would become part of the URL's authority.
  if (!text(path, 'path').startsWith('/')) throw invalidArgument('path', 'a string that starts with "/"', path);
  if (scheme !== 'http' && scheme !== 'https') throw invalidArgument('scheme', '"http" or "https"', scheme);
  if (attempts !== undefined) numberAtLeast(1, attempts, 'attempts');
  const timeoutMs = milliseconds(attemptMs, 'attemptMs');
  // Fails for invalid options, which must not count against an instance.
  const { method, headers } = new Request('http://localhost', { ...init, signal: null });
  const isIdempotent = idempotentMethods.has(method);
  const isStreamed = Symbol.asyncIterator in Object(init.body);
  traceConnectAttempts();

  for (const tried: Picked[] = []; ; ) {
    init.signal?.throwIfAborted();
    const picked = await picker.pick(service, key, { tried, headers, signal: init.signal ?? undefined });
    tried.push(picked);
    const isLast = isStreamed || tried.length >= (attempts ?? picked.retry?.maxAttempts ?? 3);
    const url = `${scheme}://${picked.authority}${path}`;
    try {
      const response = await send(url, init, timeoutMs);
      if (isLast || !isIdempotent || !retryableStatuses.has(response.status)) {
        picked.done(response.status >= 500 ? 'error' : response.status >= 400 ? 'refused' : 'ok');
        return response;
      }
      picked.done('failed');
      await response.body?.cancel();
    } catch (error) {
      const isCanceled = init.signal?.aborted;
      picked.done(outcomeOf(error, url, isCanceled));
      if (isCanceled || isLast || !(isIdempotent || wasRefused(error, picked))) throw error;
    }
  }
}

/** A slow response ejects no instance: the request may be at fault, and ejections would overload the others. */
function outcomeOf(error: unknown, url: string, isCanceled = false): 'ok' | 'hung' | 'failed' {
  const { name, cause } = Object(error);
  const hasTimedOut = name === 'TimeoutError' || cause?.code === 'UND_ERR_HEADERS_TIMEOUT';
  if (!(hasTimedOut || isCanceled) || isStuckConnecting(url)) return 'failed';
  return hasTimedOut ? 'hung' : 'ok';
}

/** The timeout ends with the headers, so that it does not cut off a long download. */
async function send(url: string, init: RequestInit, timeoutMs: number): Promise<Response> {
  const timeout = new AbortController();
  const timer = setLongTimeout(
    () => timeout.abort(new DOMException(`no response from ${new URL(url).host} in ${timeoutMs} ms`, 'TimeoutError')),
    timeoutMs,
  );
  try {
    return await fetch(url, {
      ...init,
      signal: init.signal ? AbortSignal.any([timeout.signal, init.signal]) : timeout.signal,
    });
  } finally {
    timer.cancel();
  }
}

/**
 * Returns true if the instance refused the connection, so the request was never sent. A refusal by the target of a
 * redirect does not count. This avoids `instanceof`, which fails for Node's own errors in Jest.
 */
function wasRefused(error: unknown, { authority }: Picked): boolean {
  const cause = Object(Object(error).cause);
  const { code, port } = Object(cause.errors?.[0] ?? cause);
  return code === 'ECONNREFUSED' && authority.endsWith(`:${port}`);
}
