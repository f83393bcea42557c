/** A ZooKeeper protocol client, used for both the source ZooKeeper and the Quorate cluster. */
import { connect, type Socket } from 'node:net';
import { connect as connectSecurely } from 'node:tls';
import { pause } from '../../../base/async/timers.js';
import { type Key, keyBytes } from '../../../base/ids.js';
import { limits } from '../../../base/limits.js';
import { errorMessage } from '../../../base/thrown.js';
import { hostOf, secureContext } from '../../../client/connection/tls.js';
import { type Stat, ZnodeCode } from '../../../core/model/znode.js';
import type { Acl } from '../../../core/model/znode-acl.js';
import { childPrefix } from '../../../core/model/znode-path.js';
import type { JuteReader } from '../../../foreign/zookeeper/reader.js';
import { Op, readAcl, readStat, writeAcl, writeStat } from '../../../foreign/zookeeper/records.js';
import type { JuteWriter } from '../../../foreign/zookeeper/writer.js';
import type { Servers } from '../../../terminal/call.js';
import { RenewedSecret } from '../../../terminal/connect/renewed-secret.js';
import { CommandError, CommandExit } from '../../../terminal/exit-codes.js';
import { JuteClient, type Reply } from './jute-client.js';
import { logInWithSasl, type SaslLogin } from './sasl-login.js';

const pauseMs = 200;
const handshakeMs = 5_000;
const maxAttempts = 4;
const saslFailures = {
  unsupported: 'does not offer SASL with DIGEST-MD5: omit --zookeeper-sasl-file',
  rejected: 'rejected the SASL login: check the name and password in --zookeeper-sasl-file',
  unproven: 'did not prove that it knows the SASL password, so it may be an impostor',
};

export interface CopiedNode {
  readonly path: Key;
  readonly data: Buffer | null;
  readonly acl: Acl;
  readonly stat: Stat;
}

export class ZooKeeperServer {
  /** The highest zxid in the server's replies. */
  lastZxid = 0;
  private connecting: Promise<JuteClient> | undefined;
  private isClosed = false;
  private requestLimit: Promise<number> | undefined;
  private readonly secret: RenewedSecret | undefined;

  /** @param timeoutMs how long to keep trying to connect */
  constructor(
    private readonly role: 'ZooKeeper' | 'the cluster',
    private readonly servers: Servers,
    private readonly timeoutMs: number,
    private readonly sasl?: SaslLogin,
  ) {
    this.secret = RenewedSecret.of(servers);
  }

  /** Returns undefined if the node does not exist. */
  async read(path: Key): Promise<CopiedNode | undefined> {
    const [content, access] = await Promise.all([
      this.call(Op.getData, path, (out) => out.bool(false)),
      this.call(Op.getAcl, path),
    ]);
    if (!content || !access) return undefined;
    const acl = readAcl(access);
    // ZooKeeper masks the digests in an ACL unless the client has the ADMIN permission.
    if (acl.some(({ scheme, id }) => scheme === 'digest' && id.endsWith(':x'))) throw this.denied(path);
    return { path, data: content.bytes(), stat: readStat(content), acl };
  }

  async stat(path: Key): Promise<Stat | undefined> {
    const body = await this.call(Op.exists, path, (out) => out.bool(false));
    return body && readStat(body);
  }

  async children(path: Key): Promise<Key[]> {
    const body = await this.call(Op.getChildren, path, (out) => out.bool(false));
    return (body?.paths() ?? []).map((name) => (childPrefix(path) + name) as Key);
  }

  async sync(path: Key): Promise<void> {
    await this.call(Op.sync, path);
  }

  /** @param floor if set, the node keeps its zxids, and the cluster's later ones are above this */
  async restore({ path, data, acl, stat }: CopiedNode, floor: number | undefined): Promise<void> {
    const body = await this.call(Op.restore, path, (out) => {
      writeStat(writeAcl(out.bytes(data), acl), stat);
      if (floor !== undefined) out.long(floor);
    });
    if (!body) throw new CommandError(`the parent of ${shownPath(path)} was deleted in ${this.role} during the import`);
  }

  /** Whether the cluster accepts a request of this size. A member would close the connection on a larger one. */
  async accepts(requestBytes: number): Promise<boolean> {
    if (requestBytes <= limits.zookeeperRequestBytes) return true;
    // A caller who may not import gets no limit.
    this.requestLimit ??= this.callWithRetry(Op.getRequestLimit, () => {}).then(({ code, body }) =>
      code === ZnodeCode.ok ? body.int() : limits.zookeeperRequestBytes,
    );
    return requestBytes <= (await this.requestLimit);
  }

  async close(): Promise<void> {
    this.isClosed = true;
    this.secret?.close();
    await (await this.connecting?.catch(() => undefined))?.close();
  }

  /** Returns undefined if the server responds with NoNode. */
  private async call(op: number, path: Key, rest?: (out: JuteWriter) => unknown): Promise<JuteReader | undefined> {
    const { zxid, code, body } = await this.callWithRetry(op, (out) => (rest ? rest(out.path(path)) : out.path(path)));
    this.lastZxid = Math.max(this.lastZxid, zxid);
    if (code === ZnodeCode.ok) return body;
    if (code === ZnodeCode.noNode) return undefined;
    if (code === ZnodeCode.noAuth) throw this.denied(path);
    if (code === ZnodeCode.saslRequired)
      throw new CommandError(`${this.role} requires SASL: use --zookeeper-sasl-file`, CommandExit.DENIED);
    if (code === ZnodeCode.unimplemented)
      throw new CommandError('--endpoints must list client ports of a Quorate cluster', CommandExit.USAGE);
    // The protocol has one code for all quotas, and no error text.
    if (code === ZnodeCode.quotaExceeded && this.role !== 'ZooKeeper')
      throw new CommandError(
        `the import stopped at ${shownPath(path)} because of the cluster's quota (NO_SPACE) or a tenant quota (QUOTA_EXCEEDED): see "quorate status" and "quorate quota list". Delete unneeded data or raise the quota, then repeat the entire import`,
      );
    const [name = `error ${code}`] = Object.entries(ZnodeCode).find(([, known]) => known === code) ?? [];
    throw new CommandError(`${this.role} rejected ${shownPath(path)}: ${name}`);
  }

  /** Retries after a connection failure. This is safe because all of the import's requests are idempotent. */
  private async callWithRetry(op: number, write: (out: JuteWriter) => unknown): Promise<Reply> {
    for (let attempt = 1; ; attempt++) {
      this.connecting ??= this.connect();
      const { connecting } = this;
      const client = await connecting;
      try {
        return await client.call(op, write);
      } catch (error) {
        if (attempt === maxAttempts || this.isClosed) throw this.unreachable(error);
        if (this.connecting === connecting) this.connecting = undefined;
      }
    }
  }

  private async connect(): Promise<JuteClient> {
    const deadline = Date.now() + this.timeoutMs;
    for (;;) {
      let failure: unknown;
      for (const endpoint of this.servers.endpoints) {
        const client = new JuteClient(this.dial(endpoint));
        try {
          return await this.logIn(client);
        } catch (error) {
          client.socket.destroy();
          if (error instanceof CommandError) throw error;
          failure = error;
        }
      }
      if (Date.now() + pauseMs >= deadline) throw this.unreachable(failure);
      await pause(pauseMs);
    }
  }

  private dial(endpoint: string): Socket {
    const address = { host: hostOf(endpoint), port: Number(endpoint.slice(endpoint.lastIndexOf(':') + 1)) };
    const context = secureContext(this.servers.tls);
    return context ? connectSecurely({ ...address, secureContext: context }) : connect(address);
  }

  private async logIn(client: JuteClient): Promise<JuteClient> {
    const { socket } = client;
    socket.setTimeout(Math.min(handshakeMs, this.timeoutMs), () => socket.destroy(new Error('no response')));
    client.keepAlive((await client.handshake()).timeoutMs);
    socket.setTimeout(0);
    const outcome = this.sasl ? await logInWithSasl(client, this.sasl) : 'ok';
    if (outcome !== 'ok') throw new CommandError(`${this.role} ${saslFailures[outcome]}`, CommandExit.DENIED);
    if (!this.secret) return client;
    const { user } = this.servers;
    const [scheme, credential] = user ? ['digest', `${user}:${this.secret.reveal()}`] : ['token', this.secret.reveal()];
    const { code } = await client.call(Op.auth, (out) => out.int(0).text(scheme).text(credential));
    if (code !== ZnodeCode.ok) throw new CommandError(`${this.role} rejected the login`, CommandExit.DENIED);
    return client;
  }

  private denied(path: Key): CommandError {
    const message =
      this.role === 'ZooKeeper'
        ? `ZooKeeper denied access to ${shownPath(path)} or its ACL: use --zookeeper-auth-file or --zookeeper-sasl-file with a user who has the READ and ADMIN permissions`
        : 'only an administrator can import from ZooKeeper: log in with --user or --token-file';
    return new CommandError(message, CommandExit.DENIED);
  }

  private unreachable(error: unknown): CommandError {
    const reason = errorMessage(error);
    const where = this.servers.endpoints.join(', ');
    // The protocol has no way to give a reason for a rejected session.
    const isRejected = this.role !== 'ZooKeeper' && reason.includes('closed');
    const hint = isRejected ? "; if it rejected the session, for example at its quota, the member's log says why" : '';
    return new CommandError(`${this.role} cannot be reached at ${where}: ${reason}${hint}`, CommandExit.UNAVAILABLE);
  }
}

export function shownPath(path: Key): string {
  return JSON.stringify(keyBytes(path).toString());
}
