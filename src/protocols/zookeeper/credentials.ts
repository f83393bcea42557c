import { createHash } from 'node:crypto';
import type { Socket } from 'node:net';
import { limits } from '../../base/limits.js';
import type { ThrottledLog } from '../../base/throttled-log.js';
import type { Command } from '../../core/machine/commands/all.js';
import { need } from '../../core/model/grant.js';
import type { ZnodeOperation } from '../../core/model/znode.js';
import { SUPER, type ZnodeIdentity } from '../../core/model/znode-acl.js';
import type { OutcomeCallback, RequestHandle } from '../../replica/types.js';
import { resemblesToken } from '../../server/auth/authenticator.js';
import type { Caller } from '../../server/call/caller.js';
import type { Calls } from '../../server/call/calls.js';
import { callerOf, hasNoPermissions, logIn } from './permissions.js';
import { SaslServer } from './sasl.js';

/**
 * A connection's credentials: at most one Quorate user, for permissions, and any number of ZooKeeper identities, for
 * ACLs.
 */
export class Credentials {
  /** The authenticated caller. Each login replaces it. */
  caller: Caller;
  /** The identities that ACLs are checked against. */
  identities: readonly ZnodeIdentity[] = [];
  /** The identities that the `auth` scheme expands to in an ACL. */
  own: readonly ZnodeIdentity[] = [];
  /** The identities that whoAmI reports. */
  shown: readonly ZnodeIdentity[] = [];
  private readonly digests = new Set<string>();
  private sasl: SaslServer | undefined;
  /** The caller of the last SASL login. Its `sasl` identity remains after a later login by other means. */
  private saslCaller: Caller | undefined;
  /** True if the client presented credentials that were not verified because authentication was disabled. */
  private isUnchecked: boolean;

  constructor(
    private readonly calls: Calls,
    private readonly socket: Socket,
  ) {
    this.caller = callerOf(calls, socket);
    this.isUnchecked = !this.isAuthEnabled && this.caller.origin.certificateName !== undefined;
    this.refresh();
  }

  /** Whether the client must reconnect and authenticate again. */
  get areOutdated(): boolean {
    const { caller, saslCaller } = this;
    if (saslCaller && !caller.machine.auth.holderOf(saslCaller.principal)) return true;
    return this.isAuthEnabled && (caller.isAnonymous ? this.isUnchecked : hasNoPermissions(caller));
  }

  /** Submits a command to the cluster as this connection's user (see Caller.replicate). */
  submit(command: Command, deadlineMs: number, done: OutcomeCallback): RequestHandle {
    return this.caller.replicate(
      command,
      '',
      deadlineMs,
      done,
      this.calls.queues.ofStreams(this.socket, this.caller.userId),
    );
  }

  private get isAuthEnabled(): boolean {
    return this.caller.machine.auth.enabled;
  }

  /**
   * Handles an addAuth request. Resolves to false for AuthFailed. As in ZooKeeper, a wrong password is not an error,
   * but gives no access.
   */
  async add(scheme: string, secret: Buffer): Promise<boolean> {
    if (scheme === 'ip') return true;
    if (scheme !== 'digest' && scheme !== 'token') return false;
    if (this.isAuthEnabled) await this.calls.authenticator.catchUp();
    else this.isUnchecked = true;
    const isAccepted = await (scheme === 'digest' ? this.addDigest(secret) : this.addToken(secret));
    this.refresh();
    return isAccepted;
  }

  /**
   * Handles a SASL request. Resolves to the reply's token, or null for AuthFailed. The password is verified even while
   * authentication is disabled, because ACLs trust the name.
   * @throws QuorateError if the password cannot be verified right now
   */
  async stepSasl(request: Buffer, log: ThrottledLog): Promise<Buffer | null> {
    this.sasl ??= new SaslServer(this.calls, this.socket, log);
    const { token, caller } = await this.sasl.step(this.caller, request);
    if (!caller) return token;
    this.caller = caller;
    this.saslCaller = caller;
    this.refresh();
    return token;
  }

  /** Recomputes the identities after a login or permission change. */
  refresh(): void {
    const { userName, origin, permissions } = this.caller;
    const user = userName === undefined ? [] : [{ scheme: 'user', id: userName }];
    const digests = [...this.digests].map((id) => ({ scheme: 'digest', id }));
    const superuser = this.isAuthEnabled && permissions.isAdmin ? [SUPER] : [];
    const saslName = this.saslCaller?.userName;
    const sasl = saslName === undefined ? [] : [{ scheme: 'sasl', id: saslName }];
    const ip = { scheme: 'ip', id: origin.address };
    // A SASL client sees the same identities and ACLs as in ZooKeeper, although `user` entries match it too.
    const ownUser = this.caller === this.saslCaller ? [] : user;
    this.own = [...ownUser, ...sasl, ...digests.filter(({ id }) => nameIn(id) !== ownUser[0]?.id)];
    this.shown = [ip, ...ownUser, ...sasl, ...digests];
    this.identities = [ip, ...user, ...sasl, ...digests, ...superuser];
  }

  /**
   * Returns the identities to include in a write command. A digest is an unsalted hash, possibly of a user's password,
   * so it is kept out of the Raft log unless an ACL already contains it.
   */
  identitiesFor(transactions: readonly (readonly ZnodeOperation[])[]): readonly ZnodeIdentity[] {
    const { auth, znodes } = this.caller.machine;
    if (auth.users.size === 0) return this.identities;
    const isHarmless = (id: string): boolean =>
      !auth.users.get(nameIn(id)) ||
      znodes.records.hasAclId(id) ||
      transactions.some((all) => all.some((each) => 'acl' in each && each.acl.some((entry) => entry.id === id)));
    return this.identities.filter(({ scheme, id }) => scheme !== 'digest' || isHarmless(id));
  }

  private async addDigest(secret: Buffer): Promise<boolean> {
    const name = nameIn(secret.toString());
    const id = `${name}:${createHash('sha1').update(secret).digest('base64')}`;
    if (id.length > limits.znodeIdentityLength || this.digests.add(id).size > limits.zookeeperDigests) return false;
    const { caller } = this;
    const isToken = resemblesToken(secret.toString().slice(name.length + 1));
    // Treat a digest as a login attempt only if it names a Quorate user, holds a token, or the connection has no
    // permissions yet. Digests that are only meant for znode ACLs must not count as failed logins.
    const isLogin =
      this.isAuthEnabled && (hasNoPermissions(caller) || caller.machine.auth.users.get(name) !== undefined || isToken);
    if (!isLogin || !(await this.logIn(`Basic ${secret.toString('base64')}`))) return true;
    if (isToken) this.caller.audit?.onTokenLogin(this.caller);
    else this.caller.audit?.onLogin(name, 'ok');
    return true;
  }

  private async addToken(secret: Buffer): Promise<boolean> {
    return !this.isAuthEnabled || this.logIn(`Bearer ${secret.toString()}`);
  }

  /** @throws QuorateError if the credential cannot be verified right now */
  private async logIn(credential: string): Promise<boolean> {
    const caller = await logIn(this.calls, this.socket, credential);
    const denial = caller.denialOf([need.status]);
    if (!denial) this.caller = caller;
    else if (denial.reason === 'INVALID_TOKEN') caller.noteDenial(denial);
    else if (denial.reason !== 'LOGIN_FAILED') throw denial;
    return !denial;
  }
}

/** Returns the user name from `name:password` or from its digest. */
export function nameIn(text: string): string {
  return text.split(':', 1)[0] ?? '';
}
