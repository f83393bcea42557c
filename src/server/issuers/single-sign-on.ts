/** Logs people in through an issuer. Only a flow that a member has run yields a person; a JWT by itself never does. */

import { QuorateError } from '../../base/errors.js';
import { limits } from '../../base/limits.js';
import { wallNow } from '../../base/wall-clock.js';
import { findSsoUser, type SsoLogin } from '../../core/machine/auth/sso-users.js';
import type { AuthView } from '../../core/machine/views.js';
import { type Issuer, keysOf, sessionLifetimeOf } from '../../core/model/issuer.js';
import type { User } from '../../core/model/users.js';
import { shown } from '../../core/model/validate.js';
import type { Replica } from '../../replica/types.js';
import { submitAsMember } from '../../replica/writes/submit.js';
import { IssuerError, loginRejected } from '../../validation/issuer-error.js';
import type { Authenticator } from '../auth/authenticator.js';
import { isSignedWith } from '../auth/jwts.js';
import { signSession } from '../auth/sessions.js';
import type { Issuers } from './issuers.js';
import { decryptFlow, encryptFlow } from './login-flow.js';
import type { OAuthClient, Pending, StartedLogin } from './oauth-client.js';
import { type Person, readPerson } from './person.js';

/** Receives what the audit log records about a login. */
export interface LoginListener {
  /** The issuer has authenticated this subject, who may still be rejected. */
  onSubject(sub: string, user: User | undefined): void;
  onUserChanged(before: User | undefined, after: User): void;
}

export interface FinishedLogin {
  readonly user: User;
  readonly session: string;
  readonly expiresAtMs: number;
}

const shownGroups = 10;

export class SingleSignOn {
  /** The number of requests in progress, for each issuer and for each of its client addresses. */
  private readonly running = new Map<string, number>();

  constructor(
    private readonly replica: Pick<Replica, 'machine' | 'submit'>,
    private readonly issuers: Issuers,
    private readonly authenticator: Authenticator,
  ) {}

  private get auth(): AuthView {
    return this.replica.machine.auth;
  }

  /** The issuers that people can log in with. */
  get offered(): Issuer[] {
    return this.auth.issuers.all(({ clientId }) => clientId !== '');
  }

  /**
   * @param name may be empty if only one issuer is offered
   * @param redirectUri undefined for the device flow
   * @throws QuorateError ISSUER_NOT_FOUND, INVALID_FIELD, SSO_REJECTED, ISSUER_FAILED, OVERLOADED
   */
  async start(
    name: string,
    redirectUri: string | undefined,
    address: string,
  ): Promise<Omit<StartedLogin, 'flow'> & { issuer: string; flow: string; expiresAtMs: number }> {
    await this.authenticator.catchUp();
    const issuer = this.choose(name);
    if (redirectUri === undefined) checkDeviceFlow(issuer);
    const { flow, ...started } = await this.withClient(issuer, address, (client) =>
      redirectUri === undefined ? client.startDeviceFlow() : client.startCodeFlow(redirectUri),
    );
    const encrypted = encryptFlow(flow, await this.authenticator.signingKey());
    return { ...started, issuer: issuer.name, flow: encrypted, expiresAtMs: flow.expiresAtMs };
  }

  /** @throws QuorateError SSO_REJECTED, ISSUER_FAILED, OVERLOADED */
  async finish(
    encrypted: string,
    callback: string,
    address: string,
    listener: LoginListener,
  ): Promise<FinishedLogin | Pending> {
    await this.authenticator.catchUp();
    const flow = decryptFlow(encrypted, this.auth.signingKey);
    if (!flow || flow.expiresAtMs <= wallNow()) throw loginRejected('the login is unknown or has expired; start again');
    const current = (): Issuer => {
      const issuer = this.offered.find(({ id }) => id === flow.issuerId);
      if (!issuer) throw loginRejected(`issuer ${flow.issuer} no longer offers single sign-on`);
      if ('deviceCode' in flow.grant) checkDeviceFlow(issuer);
      return issuer;
    };
    const person = await this.withClient(current(), address, async (client) => {
      const tokens = await client.redeem(flow, callback);
      if (typeof tokens === 'string') return tokens;
      await this.checkSignature(tokens.idToken, current);
      return readPerson(current(), tokens);
    });
    if (typeof person === 'string') return person;
    const user = await this.userOf(current(), person, listener);
    if (!user?.sso || user.roles.length === 0) throw noRole(current(), person);
    const untilMs = wallNow() + sessionLifetimeOf(current());
    const key = await this.authenticator.signingKey();
    const session = signSession({ principal: user.sso.id, untilMs, endsStreams: true }, key);
    return { user, session, expiresAtMs: untilMs };
  }

  private choose(name: string): Issuer {
    const { offered } = this;
    const [issuer, other] = offered.filter((each) => name === '' || each.name === name);
    if (issuer && !other) return issuer;
    const names = offered.map((each) => each.name).join(', ');
    if (other) throw new QuorateError('INVALID_FIELD', `specify one of the issuers: ${names}`, { field: 'issuer' });
    const problem = names
      ? `there is no issuer ${shown(name)} for single sign-on; the issuers are: ${names}`
      : 'single sign-on is not set up; an administrator can do that with "quorate issuer add --client-id"';
    throw new QuorateError('ISSUER_NOT_FOUND', problem, { name });
  }

  /** Anyone may start a login, so the requests in progress are limited. An issuer that hangs uses up only its own. */
  private async withClient<T>(issuer: Issuer, address: string, work: (client: OAuthClient) => Promise<T>): Promise<T> {
    const { running } = this;
    const [all, own] = [issuer.name, `${issuer.name} ${address}`];
    if ((running.get(all) ?? 0) >= limits.ssoRequests || (running.get(own) ?? 0) >= limits.ssoRequestsPerAddress)
      throw new QuorateError('OVERLOADED', `too many logins are waiting for issuer ${issuer.name}`);
    const count = (change: number): void => {
      for (const key of [all, own]) {
        running.set(key, (running.get(key) ?? 0) + change);
        if (running.get(key) === 0) running.delete(key);
      }
    };
    count(1);
    try {
      const { OAuthClient } = await import('./oauth-client.js');
      return await work(new OAuthClient(issuer, await this.issuers.clientOf(issuer)));
    } catch (thrown) {
      if (!(thrown instanceof IssuerError)) throw thrown;
      const { name } = issuer;
      throw new QuorateError('ISSUER_FAILED', `cannot log in through issuer ${name}: ${thrown.message}`, { name });
    } finally {
      count(-1);
    }
  }

  /** The token comes straight from the issuer, so an unknown key is a rotation, and the refresh needs no rate limit. */
  private async checkSignature(idToken: string, current: () => Issuer): Promise<void> {
    const isSigned = async (): Promise<boolean> => {
      for (const key of keysOf(current())) if (await isSignedWith(idToken, key)) return true;
      return false;
    };
    if (await isSigned()) return;
    await this.issuers.refresh(current());
    if (await isSigned()) return;
    throw new IssuerError(this.issuers.errorOf(current()) ?? 'its ID token is not signed with one of its keys');
  }

  /** Writes only if the mapped groups have changed. A person who has lost them all also loses the earlier roles. */
  private async userOf(issuer: Issuer, person: Person, listener: LoginListener): Promise<User | undefined> {
    const { sub, shortName } = person;
    const own = new Set(person.groups);
    const groups = [...new Set(issuer.groupMap.flatMap(({ group }) => (own.has(group) ? group : [])))].sort();
    const login = { issuer: issuer.name, issuerId: issuer.id, sub, shortName, groups };
    const before = findSsoUser(this.auth, login);
    listener.onSubject(sub, before);
    if ((before?.sso?.groups ?? []).join('\n') === groups.join('\n')) return before;
    await this.replicate(login);
    const after = findSsoUser(this.auth, login);
    if (after) listener.onUserChanged(before, after);
    return after;
  }

  /** A code can be redeemed only once, so no failure here may make the client retry at another member. */
  private async replicate(login: SsoLogin): Promise<void> {
    const command = { kind: 'changeAuth', change: { action: 'syncSsoUser', ...login } } as const;
    const { error } = await submitAsMember(this.replica, command, {
      deadlineMs: performance.now() + limits.etcdWaitMs,
    });
    if (error) throw loginRejected(`cannot store your user: ${error.message}; start again`);
  }
}

function checkDeviceFlow({ name, disableDeviceFlow }: Issuer): void {
  if (disableDeviceFlow)
    throw loginRejected(`the device flow is disabled for issuer ${name}; run "quorate login" without --device`);
}

function noRole({ name, groupsClaim }: Issuer, { groups }: Person): QuorateError {
  if (groups === undefined)
    return loginRejected(
      `you have no role, because issuer ${name} sent no claim ${shown(groupsClaim)}: either you are in no group, or an administrator must correct "quorate issuer set --groups-claim" or "--scopes"`,
    );
  const listed = groups.slice(0, shownGroups).map(shown).join(', ') + (groups.length > shownGroups ? ', …' : '');
  return loginRejected(
    `none of your groups (${listed || 'none'}) has a role; an administrator can map one with "quorate issuer set ${name} --add-map GROUP=ROLE"`,
  );
}
