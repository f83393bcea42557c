/** Parses and filters audit entries. The files may have been tampered with, so every field is validated. */
import { QuorateError } from '../../base/errors.js';
import type { Key } from '../../base/ids.js';
import { isObject } from '../../base/json/json-object.js';
import { parseJson } from '../../base/json/parse-json.js';
import { upperBound } from '../../base/ranges.js';
import type { Names } from '../../core/model/grant.js';
import { parseNames } from '../../core/model/grant-text.js';
import type { AuditEntry, ListAuditRequest } from '../../wire/proto/gen/quorate.js';

/** Returns undefined if the line is a seal or is corrupt. */
export function entryOf(line: string): AuditEntry | undefined {
  if (!line.startsWith('{"time":"')) return undefined;
  const fields = parseJson(line);
  if (!isObject(fields)) return undefined;
  const atMs = Date.parse(text(fields.time));
  if (!(atMs > 0)) return undefined;
  return {
    atMs,
    member: text(fields.member),
    user: text(fields.user),
    via: text(fields.via),
    token: text(fields.token),
    revoked: fields.revoked === true,
    sub: text(fields.sub),
    workload: text(fields.workload),
    from: text(fields.from),
    protocol: text(fields.protocol),
    call: text(fields.call),
    action: text(fields.action),
    name: text(fields.name),
    detail: text(fields.detail),
    outcome: text(fields.outcome),
    revision: positiveInteger(fields.revision),
    count: positiveInteger(fields.count) || 1,
  };
}

/** @throws QuorateError INVALID_FIELD */
export function filterOf(request: ListAuditRequest): (entry: Omit<AuditEntry, 'revoked'>) => boolean {
  const { who, what, refused, logins, sinceMs, tokenName } = request;
  const wanted = what === '' ? undefined : parseNames(what);
  if (what !== '' && !wanted)
    throw new QuorateError(
      'INVALID_FIELD',
      'what must be a name, or a prefix followed by *; escape a literal * as %2A, % as %25 and a space as %20',
      { field: 'what' },
    );
  return ({ atMs, user, via, token, action, outcome, name }) =>
    atMs >= sinceMs &&
    (logins || (action !== 'login' && action !== 'logout') || outcome !== 'ok') &&
    (who === '' || who === (user || via)) &&
    (tokenName === '' || tokenName === token) &&
    (!refused || (outcome !== 'ok' && outcome !== 'unknown')) &&
    (!wanted || overlaps(wanted, name));
}

/** Compares ranges, so that a query for a key also finds a range delete that covered the key. */
function overlaps(wanted: Names, name: string): boolean {
  const { key, end } = (/[%* ]/.test(name) ? parseNames(name) : undefined) ?? { key: name as Key, end: undefined };
  return key < upperBound(wanted.key, wanted.end) && wanted.key < upperBound(key, end);
}

function text(value: unknown): string {
  return typeof value === 'string' ? value : '';
}

function positiveInteger(value: unknown): number {
  return typeof value === 'number' && Number.isSafeInteger(value) && value > 0 ? value : 0;
}
