import { once } from 'node:events';
import { connect, createServer, type Server, type Socket } from 'node:net';
import { pipeline } from 'node:stream';
import { present } from '../../../src/base/assert.js';
import { parseAddress } from '../../../src/base/settings/address.js';

/** Passes TCP connections through, and never closes one of its own accord. */
export class Relay {
  /** The members to which it has passed a connection. */
  readonly reached = new Set<string>();
  private readonly sockets = new Set<Socket>();
  private server: Server | undefined;

  /** @param choose returns a member's address for a new connection, or undefined to reset it */
  constructor(
    readonly host: string,
    readonly port: number,
    private readonly choose: () => string | undefined,
  ) {}

  /** While it does not listen, connections are refused. */
  async setListening(listens: boolean): Promise<void> {
    if (!listens) {
      this.server?.close();
      this.server = undefined;
    } else if (!this.server) {
      this.server = createServer({ noDelay: true }, (socket) => this.onConnection(socket));
      await once(this.server.listen(this.port, this.host), 'listening');
    }
  }

  close(): void {
    this.server?.close();
    for (const socket of this.sockets) socket.destroy();
  }

  private onConnection(socket: Socket): void {
    const target = this.choose();
    if (target === undefined) {
      socket.on('error', () => {}).resetAndDestroy();
      return;
    }
    this.reached.add(target);
    this.sockets.add(socket.once('close', () => this.sockets.delete(socket)));
    const member = connect({ ...present(parseAddress(target), 'members have valid addresses'), noDelay: true });
    pipeline(socket, member, socket, () => {});
  }
}
