/** Sets up users and permissions in a FakeReplica, without RPCs or password hashing. */

import { present } from '../../src/base/assert.js';
import { NEVER_MS } from '../../src/base/auth/never.js';
import { newTokenSecret, tokenHash } from '../../src/base/auth/token-secret.js';
import type { AuthChange } from '../../src/core/machine/commands/change-auth.js';
import { parseGrant } from '../../src/core/model/grant-text.js';
import { signSession } from '../../src/server/auth/sessions.js';
import { parseKeySet } from '../../src/validation/key-set.js';
import type { FakeReplica } from './fake-replica.js';
import { audience, SigningKey } from './issuer.js';

const signingKey = 'of the tests';
const dayMs = 86_400_000;
const issuerSettings = {
  ...{ audience, ca: '', inCluster: false, maxLifetimeMs: dayMs },
  ...{ clientId: '', encryptedSecret: '', scopes: [], groupsClaim: 'groups', groupMap: [] },
};

export class Users {
  private made = 0;
  private readonly key = new SigningKey();

  constructor(private readonly replica: FakeReplica) {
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

  /** @param ttlMs by default too long for an expiry warning, which would be a write at an arbitrary time */
  token(user: string, name: string, grants: readonly string[] = [], ttlMs = 90 * dayMs): string {
    const secret = newTokenSecret();
    const token = { user, name, sha256: tokenHash(secret), grants: grants.map(parseGrant) };
    this.change({ action: 'addToken', ...token, expiresAtMs: Date.now() + ttlMs });
    return secret;
  }

  /** Creates a rule with the user's own grants, and returns a JWT that matches it. */
  jwt(user: string): string {
    const { auth } = this.replica.machine;
    const [issuer, url] = ['tests', 'https://issuer.test'];
    if (!auth.issuers.get(issuer)) {
      const staticKeys = this.staticKeys();
      this.change({ action: 'addIssuer', issuer, url, settings: { ...issuerSettings, staticKeys } });
    }
    const grants = auth.grantsOf(auth.users.get(user)?.roles ?? []);
    const rule = { issuer, conditions: [{ claim: 'sub', value: user }] };
    this.change({ action: 'addToken', user, name: 'jwt', sha256: `rule:${user}`, grants, expiresAtMs: NEVER_MS, rule });
    return this.key.sign({ iss: url, sub: user });
  }

  /** Creates a user of single sign-on with this role, and returns its name and a session. */
  person(role: string): { name: string; secret: string } {
    const { auth } = this.replica.machine;
    const issuer = 'people';
    const groupMap = [...(auth.issuers.get(issuer)?.groupMap ?? []), { group: role, role }];
    const settings = { ...issuerSettings, staticKeys: this.staticKeys(), clientId: 'quorate', groupMap };
    const action = auth.issuers.get(issuer) ? 'updateIssuer' : 'addIssuer';
    this.change({ action, issuer, url: 'https://people.test', settings });
    const { id: issuerId } = present(auth.issuers.get(issuer), 'the issuer exists');
    this.change({ action: 'syncSsoUser', issuer, issuerId, sub: role, shortName: role, groups: [role] });
    const name = `${issuer}/${role}`;
    const { id: principal } = present(auth.users.get(name)?.sso, 'the user exists');
    return { name, secret: signSession({ principal, untilMs: Date.now() + dayMs, endsStreams: true }, signingKey) };
  }

  private staticKeys() {
    return parseKeySet(Buffer.from(JSON.stringify({ keys: [this.key.jwk] })));
  }

  grant(role: string, ...grants: readonly string[]): void {
    this.change({ action: 'addGrants', role, grants: grants.map(parseGrant) });
  }

  revoke(role: string, ...grants: readonly string[]): void {
    this.change({ action: 'revokeGrants', role, grants: grants.map(parseGrant) });
  }
}
