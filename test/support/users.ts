/** Sets up users and permissions in a FakeReplica, without RPCs or password hashing. */

import { present } from '../../src/base/assert.js';
import { KNOWN_LEVEL } from '../../src/base/levels.js';
import { newTokenSecret, tokenHash } from '../../src/base/token-secret.js';
import type { AuthChange } from '../../src/core/machine/commands/change-auth.js';
import { parseGrant } from '../../src/core/model/grant-text.js';
import { signSession } from '../../src/server/auth/sessions.js';
import type { FakeReplica } from './fake-replica.js';

const signingKey = 'of the tests';
const dayMs = 86_400_000;

export class Users {
  private made = 0;

  constructor(private readonly replica: FakeReplica) {
    replica.level = KNOWN_LEVEL;
    replica.advance(0);
  }

  change(change: AuthChange): void {
    const { result } = this.replica.apply({ kind: 'changeAuth', change });
    if (result.kind === 'error') throw new Error(result.message);
  }

  /** Enables authentication, with root as the administrator. */
  enable(): this {
    this.change({ action: 'enable', signingKey, admin: { user: 'root', passwordHash: 'none' } });
    return this;
  }

  /** Creates a user and a role of the same name with these grants. Returns the name and a bearer token. */
  with(...grants: readonly string[]): { name: string; secret: string } {
    const name = `user${++this.made}`;
    this.change({ action: 'addRole', role: name, grants: grants.map(parseGrant) });
    this.change({ action: 'addUser', user: name, roles: [name], passwordHash: 'none' });
    return { name, secret: this.session(name) };
  }

  session(user: string): string {
    const { id } = present(this.replica.machine.auth.users.get(user)?.password, 'the user has a password');
    return signSession({ principal: id, untilMs: Date.now() + dayMs }, signingKey);
  }

  token(user: string, name: string, grants: readonly string[] = [], ttlMs = dayMs): string {
    const secret = newTokenSecret();
    const token = { user, name, sha256: tokenHash(secret), grants: grants.map(parseGrant) };
    this.change({ action: 'addToken', ...token, expiresAtMs: Date.now() + ttlMs });
    return secret;
  }

  grant(role: string, ...grants: readonly string[]): void {
    this.change({ action: 'addGrants', role, grants: grants.map(parseGrant) });
  }

  revoke(role: string, ...grants: readonly string[]): void {
    this.change({ action: 'revokeGrants', role, grants: grants.map(parseGrant) });
  }
}
