/** Warns about fields and query parameters of Consul's API that are accepted but have no effect. */

import type { Log } from '../../../base/log.js';
import { ThrottledLog } from '../../../base/throttled-log.js';
import { ignoredFields, ignoredParameters, mayHaveIgnoredFields } from '../../../foreign/consul/ignored-fields.js';
import type { ConsulRequest } from './request.js';
import { unsupportedScopes } from './scopes.js';

/** Detects catalog operations in a txn. Most transactions have only KV operations and are not worth parsing twice. */
const catalogOperation = /"(?:node|service|check)"\s*:/i;
const maxLoggedLength = 100;

export class IgnoredInput {
  private readonly throttledLog: ThrottledLog;

  constructor(log: Log) {
    this.throttledLog = new ThrottledLog(log);
  }

  /**
   * Logs each ignored field or parameter at most once a minute, without its value. Call this only for an accepted
   * request, whose body is valid JSON.
   */
  warnAbout(request: ConsulRequest): void {
    if (request.settings.ignoreScopes)
      for (const { field, reason } of unsupportedScopes(request)) this.warn(request, field, field, reason);
    for (const name of request.call.query.keys()) {
      const reason = ignoredParameters.get(name);
      if (reason !== undefined) this.warn(request, `?${name}`, name, reason);
    }
    if (!mayHaveIgnoredFields(request.path) || request.body.length === 0) return;
    const json = request.body.toString();
    if (request.path === 'txn' && !catalogOperation.test(json)) return;
    for (const { field, sentAs, reason } of ignoredFields(request.path, JSON.parse(json)))
      this.warn(request, field, sentAs, reason);
  }

  private warn({ path, call }: ConsulRequest, field: string, sentAs: string, reason: string): void {
    const details = {
      field,
      sentAs: sentAs.slice(0, maxLoggedLength),
      endpoint: `/v1/${path}`,
      from: call.caller.origin.address,
    };
    this.throttledLog.warn(field, details, `ignoring ${field} in a Consul API request: ${reason}`);
  }
}
