/**
 * Serves `quorate auth reset`, which recovers from an admin lockout. It needs no login, because anyone who can open the
 * socket could also modify the member's files.
 */

import { once } from 'node:events';
import { mkdir, rm } from 'node:fs/promises';
import { createServer, type Server, type Socket } from 'node:net';
import { QuorateError } from '../base/errors.js';
import { limits } from '../base/limits.js';
import type { Log } from '../base/log.js';
import { platform } from '../base/system/platform.js';
import { checkAuthName } from '../core/model/validate.js';
import { submitAsMember } from '../replica/writes/submit.js';
import { newSigningKey } from '../server/auth/sessions.js';
import type { Calls } from '../server/call/calls.js';
import { readMessage, resetDirectory, withSocketPath } from './reset-socket.js';

const quorumMs = 10_000;
const idleMs = 60_000;
const maxConnections = 4;

/** Listens while authentication is enabled. */
export class ResetListener {
  readonly waitsUntilCurrent = false;
  private server: Server | undefined;
  private shouldListen: boolean | undefined;
  private changes = Promise.resolve();

  /** @param dataDirectory must be locked by this process, so that any existing socket in it is known to be stale */
  constructor(
    private readonly dataDirectory: string,
    private readonly calls: Calls,
    private readonly log: Log,
  ) {}

  /** Never rejects, because the member can run without the socket. */
  start(): Promise<void> {
    this.calls.replica.permissionListeners.add(this.onAuthChange);
    this.onAuthChange();
    return this.changes;
  }

  stop(): Promise<void> {
    this.calls.replica.permissionListeners.delete(this.onAuthChange);
    this.setListening(false);
    return this.changes;
  }

  private readonly onAuthChange = (): void => this.setListening(this.calls.replica.machine.auth.enabled);

  private setListening(shouldListen: boolean): void {
    if (shouldListen === this.shouldListen) return;
    this.shouldListen = shouldListen;
    this.changes = this.changes.then(() => (shouldListen ? this.open() : this.close())).catch(this.onError);
  }

  private readonly onError = ({ message }: Error): void => {
    this.log.warn({ why: message }, '"quorate auth reset" is unavailable on this member');
  };

  private async open(): Promise<void> {
    if (!platform.hasUnixSockets) throw new Error('Node.js does not support Unix sockets on Windows');
    await this.close();
    await mkdir(resetDirectory(this.dataDirectory), { mode: 0o700 });
    const server = createServer({ allowHalfOpen: true }, (socket) => void this.serve(socket));
    server.maxConnections = maxConnections;
    this.server = server;
    await withSocketPath(this.dataDirectory, (socket) => once(server.listen(socket), 'listening'));
    server.on('error', this.onError);
  }

  private async close(): Promise<void> {
    this.server?.close();
    this.server = undefined;
    await rm(resetDirectory(this.dataDirectory), { recursive: true, force: true });
  }

  private async serve(socket: Socket): Promise<void> {
    socket.setTimeout(idleMs, () => socket.destroy());
    const { user = '', password = '' } = await readMessage(socket);
    try {
      await this.reset(checkAuthName(user, 'user'), password);
      socket.end(JSON.stringify({ member: this.calls.replica.memberName }));
    } catch (thrown) {
      const { reason, message } = this.calls.errorOf(thrown, 'auth reset');
      socket.end(JSON.stringify({ reason, message }));
    }
  }

  private async reset(user: string, password: string): Promise<void> {
    const { replica, authenticator, audit } = this.calls;
    if (password === '' || password.length > limits.passwordLength)
      throw new QuorateError('INVALID_FIELD', `password must have 1 to ${limits.passwordLength} characters`);
    const admin = { user, passwordHash: await authenticator.hasher.hash(password) };
    const deadline = performance.now() + quorumMs;
    // Without a read barrier, a lagging member could re-enable authentication that was just disabled.
    const readError = await new Promise<QuorateError | undefined>((resolve) => replica.readBarrier(deadline, resolve));
    if (readError) throw readError;
    if (!replica.machine.auth.enabled)
      throw new QuorateError('USERS_OFF', 'authentication is disabled, so there is nothing to reset');
    this.log.warn(
      { user },
      '"quorate auth reset" was run on this host: giving the user a new password and the root role',
    );
    const change = { action: 'enable', signingKey: newSigningKey(), admin } as const;
    const { error, outcome } = await submitAsMember(replica, { kind: 'changeAuth', change }, { deadlineMs: deadline });
    const event = { action: 'auth reset', name: user };
    audit.note({ via: 'local' }, event, outcome ? (error?.reason ?? 'ok') : 'unknown', outcome?.revision);
    if (error) throw error;
  }
}
