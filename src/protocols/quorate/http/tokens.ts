import { isTokenSecret, newTokenSecret, tokenHash } from '../../../base/auth/token-secret.js';
import { QuorateError } from '../../../base/errors.js';
import { invalidField, shown } from '../../../core/model/validate.js';
import type { Token } from '../../../wire/http/access.js';
import type { Output } from '../../../wire/http/routes.js';
import { type AuthToken, authService } from '../../../wire/proto/gen/quorate.js';
import { onChange } from '../auth-change.js';
import { onList } from '../auth-reads.js';
import { written } from './fields.js';
import { type Handler, native, type RouteHandlers } from './router.js';

export const tokenRoutes = {
  'GET /tokens': native(
    authService.list,
    onList,
    ({ user, pageToken }) => ({ kind: 'tokens', name: user, pageToken }),
    ({ tokens, nextPageToken }) => ({ tokens: tokens.map(tokenJson), nextPageToken: nextPageToken || undefined }),
  ),
  'POST /tokens': (exchange, encode) => {
    const { secret = newTokenSecret(), requestId, ...fields } = exchange.input;
    if (!isTokenSecret(secret)) throw invalidField('secret', 'must be "qt_" followed by 32 random bytes in base64url');
    const request = { addToken: { ...fields, sha256: tokenHash(secret) }, requestId };
    const create: Handler<unknown, Output<'POST /tokens'>> = native(
      authService.change,
      onChange,
      () => request,
      (response) => {
        if (!response.token) throw createdEarlier(fields.name);
        return { ...written(response), token: tokenJson(response.token), secret };
      },
    );
    create(exchange, encode);
  },
  'POST /rules': native(
    authService.change,
    onChange,
    ({ issuer, claims, requestId, ...fields }) => ({ addToken: { ...fields, rule: { issuer, claims } }, requestId }),
    written,
  ),
  'DELETE /tokens/{user}/{name}': native(
    authService.change,
    onChange,
    ({ user, name, requestId }) => ({ revokeToken: { user, name }, requestId }),
    written,
  ),
} satisfies Partial<RouteHandlers>;

function tokenJson(token: AuthToken): Token {
  const { user, name, grants, permissions, expiresAtMs, expiring, rule, derived, createdAtMs, createdBy } = token;
  const origin = {
    createdAtMs: createdAtMs || undefined,
    createdBy: createdBy ? { user: createdBy.user, token: createdBy.token } : undefined,
    rule: rule ? { issuer: rule.issuer, claims: rule.claims } : undefined,
    derived: derived || undefined,
  };
  return { user, name, grants, permissions, expiresAtMs, expiring, ...origin };
}

/** A retry gets the first attempt's result, but only the hash of that attempt's secret is stored. */
function createdEarlier(name: string): QuorateError {
  return new QuorateError(
    'TOKEN_EXISTS',
    `an earlier request with this requestId created the token ${shown(name)}, and its secret cannot be shown again; ` +
      'revoke the token and create it with a new requestId',
    { name },
  );
}
