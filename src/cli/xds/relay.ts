/**
 * Connects the program of `quorate run --xds` to the cluster through a loopback port. The relay provides what some gRPC
 * clients lack: failover without a shared DNS name, TLS and client certificates. It copies bytes without parsing them.
 */
import { once } from 'node:events';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { createServer, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { assert } from '../../base/assert.js';
import { SharedWork } from '../../base/async/shared-work.js';
import { within } from '../../base/async/timers.js';
import { QuorateError } from '../../base/errors.js';
import { errorMessage } from '../../base/thrown.js';
import { secureContext } from '../../client/connection/tls.js';
import type { Servers } from '../../terminal/call.js';
import { dial } from '../../terminal/connect/light-transport.js';
import { bootstrapOf, ownToken, uriOf } from './bootstrap.js';
import { findXdsServers } from './servers.js';

/** After this long, the next address is tried. */
const connectMs = 2_000;
/** A TLS handshake may go on for this long meanwhile, which is within the 20 s that gRPC clients wait. */
const handshakeMs = 15_000;
/** A member pings a quiet connection every 30 s, so a longer silence means that it is frozen or unreachable. */
const idleTimeoutMs = 45_000;

export class XdsRelay {
  private readonly server = createServer({ noDelay: true }, (socket) => void this.relay(socket));
  private readonly sockets = new Set<Socket>();
  private readonly discovery = new SharedWork(() => this.discover());
  /** The members' xDS addresses, in the order in which they are tried. */
  private addresses: readonly string[] = [];
  private directory: string | undefined;
  private isFailing = false;

  constructor(
    private readonly servers: Servers,
    private readonly onTrouble: (message: string) => void,
  ) {}

  /**
   * Returns the environment variables for the program. An unreachable cluster is not an error, because the program may
   * start from its last good configuration.
   * @throws CommandError if no member serves xDS
   */
  async start(
    node: { readonly id: string; readonly zone: string | undefined },
    token = ownToken(this.servers),
  ): Promise<NodeJS.ProcessEnv> {
    await this.discover().catch((error: unknown) => {
      if (!(error instanceof QuorateError && error.reason === 'UNREACHABLE')) throw error;
    });
    if (this.servers.user) this.onTrouble('xDS clients cannot log in with a password: use a token or a certificate');
    await once(this.server.listen(0, '127.0.0.1'), 'listening');
    this.server.on('error', (error) => this.onTrouble(`the xDS relay cannot accept a connection: ${error.message}`));
    const bound = this.server.address();
    assert(typeof bound === 'object' && bound !== null, 'the relay listens on a TCP port');
    // The file may contain a token, and only this user can enter the directory.
    this.directory = await mkdtemp(path.join(tmpdir(), 'quorate-xds-'));
    const file = path.join(this.directory, 'bootstrap.json');
    const bootstrap = bootstrapOf({ ...node, uri: uriOf(`127.0.0.1:${bound.port}`), token });
    await writeFile(file, JSON.stringify(bootstrap), { mode: 0o600 });
    return { GRPC_XDS_BOOTSTRAP: file, GRPC_XDS_BOOTSTRAP_CONFIG: undefined };
  }

  async close(): Promise<void> {
    this.server.close();
    for (const socket of this.sockets) socket.destroy();
    if (this.directory !== undefined) await rm(this.directory, { recursive: true, force: true });
  }

  private async discover(): Promise<void> {
    const { addresses, advertised, unreachable } = await findXdsServers(this.servers);
    // Keep the known addresses while a member is down, because it may be the one that is left later.
    const kept = unreachable.length > 0 ? this.addresses : [];
    this.addresses = [...new Set([...addresses, ...kept, ...(advertised ? [advertised] : [])])];
  }

  private async relay(program: Socket): Promise<void> {
    this.track(program);
    try {
      const member = await this.connect(program).catch(async () => {
        // The membership may have changed.
        await this.discovery.result();
        return this.connect(program);
      });
      this.isFailing = false;
      if (program.destroyed) member.destroy();
      program.on('close', () => member.destroy());
      member.on('close', () => program.destroy());
      program.pipe(member).pipe(program);
    } catch (error) {
      if (!this.isFailing && !program.destroyed) this.onTrouble(`cannot reach an xDS port: ${errorMessage(error)}`);
      this.isFailing = true;
      program.destroy();
    }
  }

  private async connect(program: Socket): Promise<Socket> {
    let failure: unknown = new Error('no xDS address is known');
    const sockets: Socket[] = [];
    const attempts: Promise<{ socket: Socket; address: string }>[] = [];
    let isConnected = false;
    let winner: Socket | undefined;
    try {
      for (const address of this.addresses) {
        if (program.destroyed) break;
        const socket = this.track(dial(address, secureContext(this.servers.tls)));
        sockets.push(socket);
        const attempt = this.establish(socket).then(() => {
          isConnected = true;
          return { socket, address };
        });
        attempts.push(attempt);
        const failed = attempt.catch((error: unknown) => (failure = new Error(`${address}: ${errorMessage(error)}`)));
        await within(Promise.race([failed, Promise.any(attempts).catch(() => {})]), connectMs);
        if (isConnected) break;
      }
      const { socket, address } = await Promise.any(attempts).catch(() => Promise.reject(failure));
      winner = socket;
      // A frozen member still accepts connections, so the next attempt starts with another one.
      this.addresses = [...this.addresses.filter((each) => each !== address), address];
      return socket.setNoDelay().setTimeout(idleTimeoutMs, () => socket.destroy());
    } finally {
      for (const socket of sockets) if (socket !== winner) socket.destroy(new Error('another address was faster'));
    }
  }

  private async establish(socket: Socket): Promise<void> {
    const timeOut = () => socket.destroy(new Error('timed out connecting'));
    const timers = [
      setTimeout(() => socket.connecting && timeOut(), connectMs).unref(),
      setTimeout(timeOut, handshakeMs).unref(),
    ];
    try {
      await once(socket, this.servers.tls ? 'secureConnect' : 'connect');
    } finally {
      for (const timer of timers) clearTimeout(timer);
    }
  }

  private track(socket: Socket): Socket {
    this.sockets.add(socket);
    // A failure closes the socket, and the gRPC client then reconnects.
    return socket.on('error', () => {}).on('close', () => this.sockets.delete(socket));
  }
}
