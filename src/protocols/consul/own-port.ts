/**
 * The port that Consul's clients have built in, 127.0.0.1:8500. The members of one machine share it: one listens, and when it has ended another does so. A port that
 * is taken is therefore no failure.
 */

import type { Socket } from 'node:net';
import { FatalError } from '../../base/errors.js';
import type { Log } from '../../base/log.js';
import { AddressCounts } from '../../net/connections/address-counts.js';
import type { Connections } from '../../net/connections/connections.js';
import type { PortSecurity } from '../../net/tls/port-security.js';
import type { Calls } from '../../server/call/calls.js';
import { HttpSide } from '../../server/http/http-side.js';
import { PageGuard } from '../../server/http/page-guard.js';
import { Listener } from '../../server/listener.js';

/** How often a member looks whether the port is free. */
const lookMs = 250;

export interface OwnPortOptions {
  /** host:port */
  readonly address: string;
  /** Names by which it is reached beside its address. */
  readonly hosts: readonly string[];
  readonly connections: Connections;
  readonly calls: Calls;
  /** Of one address. */
  readonly mostConnections: number;
  readonly security: PortSecurity;
  readonly log: Log;
}

export class OwnPort {
  readonly side: HttpSide;
  private readonly callers = new AddressCounts();
  private listener: Listener | undefined;
  private timer: NodeJS.Timeout | undefined;
  private closed = false;
  private complained = false;

  constructor(private readonly options: OwnPortOptions) {
    const { address, hosts } = options;
    this.side = new HttpSide(new PageGuard(address, hosts, () => this.listener?.onLoopback ?? true), options.calls);
  }

  /** Listens now or as soon as it can. */
  open(): void {
    const { address, connections, security, log } = this.options;
    const listener = new Listener(address, connections, (accepted, slot) => {
      if (!this.enter(accepted)) return;
      security.take(accepted, (socket, protocol) => {
        if (protocol !== 'http1') socket.destroy();
        else this.side.accept(socket, slot);
      });
    });
    listener.open().then(
      () => {
        if (this.closed) {
          listener.destroy();
          return;
        }
        this.listener = listener;
        this.complained = false;
        log.info({ address }, "Consul's clients are answered here");
      },
      (error: unknown) => {
        if (this.closed) return;
        this.timer = setTimeout(() => this.open(), lookMs);
        const { code } = (error instanceof FatalError ? error.cause : error) as NodeJS.ErrnoException;
        if (code === 'EADDRINUSE' || this.complained) return;
        this.complained = true;
        log.warn({ address, err: error }, "the port for Consul's clients cannot be opened; trying on");
      },
    );
  }

  close(): void {
    this.closed = true;
    clearTimeout(this.timer);
    this.side.close();
    this.listener?.close();
  }

  destroy(): void {
    this.listener?.destroy();
  }

  /** False: it has too many connections, and hears so as from Consul. */
  private enter(socket: Socket): boolean {
    if (this.callers.admit(socket, this.options.mostConnections)) return true;
    const sentence = 'Your IP is issuing too many concurrent connections, please rate limit your calls\n';
    const length = `Content-Length: ${sentence.length}`;
    socket.end(
      `HTTP/1.1 429 Too Many Requests\r\nConnection: close\r\nContent-Type: text/plain\r\n${length}\r\n\r\n${sentence}`,
    );
    return false;
  }
}
