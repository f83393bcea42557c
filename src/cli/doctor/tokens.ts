import { isDenial, QuorateError } from '../../base/errors.js';
import type { QuorateClient, TokenInfo } from '../../client/index.js';
import type { Servers } from '../../terminal/call.js';
import { leaderOf, type MemberView, withConnection } from '../../terminal/connect/member-views.js';
import { time } from '../../terminal/output/table.js';
import { type Finding, finding } from './findings.js';

const advice = 'give its programs a new token ("quorate token create"), then revoke this one ("quorate token revoke")';

/** Lists the tokens that are in use and expire soon, among those that the caller may see. */
export async function examineTokens(
  servers: Servers,
  members: readonly MemberView[],
  timeoutMs: number,
): Promise<Finding[]> {
  // Listing requires a quorum, and a member that tracks expiry.
  const endpoints = members.flatMap(({ status, address }) =>
    status && !/^0\.[123]\./.test(status.serverVersion) ? address : [],
  );
  if (endpoints.length === 0 || !leaderOf(members)) return [];
  try {
    const tokens = await withConnection({ ...servers, endpoints }, (client) => visibleTokens(client, timeoutMs));
    return tokens.filter(({ expiring }) => expiring).map(checkToken);
  } catch (error) {
    if (!(error instanceof QuorateError)) throw error;
    if (isDenial(error.reason)) return [];
    return [finding('tokens', 'cluster', 'warning', `not checked: ${error.message}`, 'try "quorate token list"')];
  }
}

/** A token may not list tokens unless it has `admin`, but it can see itself. */
async function visibleTokens({ auth }: QuorateClient, timeoutMs: number): Promise<TokenInfo[]> {
  const { enabled, token } = await auth.whoAmI({ timeoutMs });
  return enabled && token && !token.permissions.includes('admin') ? [token] : auth.tokens({ timeoutMs });
}

function checkToken({ user, name, expiresAt }: TokenInfo): Finding {
  const at = time(expiresAt.getTime());
  const found = expiresAt.getTime() > Date.now() ? `is in use and expires ${at}` : `was in use and expired ${at}`;
  return finding('tokens', 'cluster', 'warning', `token ${name} of ${user} ${found}`, advice);
}
