/** Gives the bearer of a JWT an ordinary token. */

import { QuorateError } from '../../base/errors.js';
import { limits } from '../../base/limits.js';
import { wallNow } from '../../base/wall-clock.js';
import { checkRange, checkTokenHash } from '../../core/model/validate.js';
import { changeAuth } from '../../server/call/change-auth.js';
import { headerOf } from '../../server/call/header.js';
import type { UnaryCall } from '../../server/call/unary-call.js';
import type { ChangeAuthResponseIn, ExchangeJwtRequest } from '../../wire/proto/gen/quorate.js';
import { tokenView } from './auth-reads.js';

/** A repeated request only extends the token, so it needs no request ID. */
export function onExchangeJwt({ sha256, ttlMs }: ExchangeJwtRequest, call: UnaryCall<ChangeAuthResponseIn>): void {
  checkTokenHash(sha256);
  checkRange(ttlMs, 'ttl_ms', 1, limits.derivedTokenMs);
  const { principal: parent, workload } = call.caller;
  if (!workload)
    throw new QuorateError('INVALID_FIELD', 'this request must be authenticated with a JWT that matches a rule');
  const expiresAtMs = wallNow() + (ttlMs || limits.derivedTokenMs);
  changeAuth(
    call,
    { action: 'deriveToken', parent, sha256, expiresAtMs, subject: workload.subject },
    '',
    (revision) => {
      const token = call.machine.auth.tokens.get(sha256);
      return { header: headerOf(call.replica, revision), token: token && tokenView(call.machine.auth, token) };
    },
  );
}
