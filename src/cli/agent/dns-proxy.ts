/** Serves DNS by forwarding each query to a member over HTTP, so that it has the same TLS and failover. */
import { createSocket, type Socket as UdpSocket } from 'node:dgram';
import { once } from 'node:events';
import { createServer, isIPv6, type Server, type Socket } from 'node:net';
import type { Address } from '../../base/address.js';
import { anonymousCredential } from '../../base/anonymous-credential.js';
import { limits } from '../../base/limits.js';
import { failureResponse } from '../../protocols/dns/message.js';
import { readQuery } from '../../protocols/dns/query.js';
import { Rcode } from '../../protocols/dns/rcode.js';
import { agentPaths, unknownAgentReason } from '../../wire/agent.js';
import type { HostSession } from './host-session.js';
import type { Members } from './members.js';

const requestMs = 1_500;
/** Further queries get SERVFAIL, because each one in flight needs a connection. */
const maxInFlight = 256;
const lengthBytes = 2;
const headerBytes = 12;

export class DnsProxy {
  readonly tcp: Server;
  readonly udp: UdpSocket;
  private inFlight = 0;

  constructor(
    { host }: Address,
    private readonly members: Members,
    private readonly session: HostSession,
  ) {
    this.tcp = createServer({ allowHalfOpen: true }, (socket) => void this.serve(socket).catch(() => socket.destroy()));
    this.tcp.maxConnections = limits.dnsConnections;
    this.udp = createSocket(isIPv6(host) ? 'udp6' : 'udp4');
    this.udp.on('message', (query, { address, port }) => {
      // Send errors are ignored, because the client retries.
      this.resolve(query, 'udp')
        .then((response) => response && this.udp.send(response, port, address, () => {}))
        .catch(() => {});
    });
  }

  /** Answers the length-prefixed queries of one connection in order (RFC 7766). */
  private async serve(socket: Socket): Promise<void> {
    socket.setTimeout(limits.dnsIdleMs, () => socket.destroy());
    socket.on('error', () => {});
    let unread = Buffer.alloc(0);
    for await (const chunk of socket.iterator({ destroyOnReturn: false })) {
      unread = Buffer.concat([unread, chunk]);
      while (unread.length >= lengthBytes && unread.length >= lengthBytes + unread.readUInt16BE(0)) {
        const end = lengthBytes + unread.readUInt16BE(0);
        const response = await this.resolve(unread.subarray(lengthBytes, end), 'tcp');
        if (!response) return void socket.destroy();
        unread = unread.subarray(end);
        const length = Buffer.alloc(lengthBytes);
        length.writeUInt16BE(response.length);
        if (!socket.write(Buffer.concat([length, response]))) await once(socket, 'drain');
      }
    }
    socket.end();
  }

  /** Returns undefined if the message is not a query. */
  private async resolve(query: Buffer, transport: 'udp' | 'tcp'): Promise<Buffer | undefined> {
    if (!readQuery(query)) return undefined;
    if (this.inFlight >= maxInFlight || !this.session.hasJoined) return failureResponse(query);
    this.inFlight++;
    try {
      const headers = { ...this.session.headers, authorization: anonymousCredential };
      for (let attempt = 0; attempt < Math.max(2, this.members.count); attempt++) {
        const reply = await this.members
          .put(`${agentPaths.dns}?${transport}`, headers, query, requestMs)
          .catch(() => {});
        if (!reply) continue;
        if (reply.status === 200 && isAnswer(reply.body)) return reply.body;
        if (reply.reason === unknownAgentReason) await this.session.sync();
        else this.members.avoid(reply.member);
      }
      return failureResponse(query);
    } finally {
      this.inFlight--;
    }
  }
}

function isAnswer(response: Buffer): boolean {
  return response.length >= headerBytes && (response.readUInt16BE(2) & 0xf) !== Rcode.SERVFAIL;
}
