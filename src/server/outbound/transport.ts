/** Carries one request to a webhook or an issuer, directly or through an HTTP proxy, wherever the target policy allows. */
import { type IncomingMessage, request } from 'node:http';
import type { Socket } from 'node:net';
import type { OwnerPath } from '../../base/collections/fair-share.js';
import { limits } from '../../base/limits.js';
import { formatAddress } from '../../base/settings/address.js';
import { Dialer } from '../../probes/dialer.js';
import { type HttpRequest, wireHeaders } from '../../probes/http-request.js';
import { TargetPolicy } from '../../probes/target-policy.js';
import { causeOf, closedEarly, DeliveryError, extraCaAdvice, notAllowed, type Peer } from './delivery-error.js';
import { type Environment, proxyFor } from './proxy-settings.js';

const PROXY_AUTHENTICATION_REQUIRED = 407;

export class Transport {
  private readonly dialer: Dialer;

  /**
   * @param signal closes the connection
   * @param ca PEM certificates that replace the system's CAs for the target, but not for a proxy
   */
  constructor(
    private readonly peer: Peer,
    private readonly policy: TargetPolicy,
    private readonly owner: OwnerPath,
    private readonly signal: AbortSignal,
    ca?: string,
  ) {
    this.dialer = new Dialer({ verifyTls: true, ca }, policy, owner);
  }

  async send(target: HttpRequest, environment: Environment): Promise<IncomingMessage> {
    const { dialer, policy } = this;
    const proxy = proxyFor(target, environment);
    if (!proxy) return this.exchange(target, () => dialer.connect(target));
    if (!policy.allowsUnresolved(target)) throw new DeliveryError(notAllowed(this.peer));
    // Most proxies tunnel only to port 443, so plain HTTP is forwarded if the proxy may resolve the name.
    if (!target.tls && !policy.restrictsAddresses)
      return this.toProxy(proxy, { ...target, path: `http://${wireHeaders(target).Host}${target.path}` });
    const tunnel = await this.openTunnel(proxy, target);
    return this.exchange(target, () => (target.tls ? dialer.secure(tunnel, target) : tunnel));
  }

  private async openTunnel(proxy: HttpRequest, target: HttpRequest): Promise<Socket> {
    // The proxy gets an address that the policy has checked, because it could resolve the name to another one.
    const hosts = this.policy.restrictsAddresses ? await this.allowedAddresses(target) : [target.host];
    let status = 0;
    for (const host of hosts) {
      const path = formatAddress({ host, port: target.port });
      const headers = { Host: [path], Connection: ['keep-alive'], 'User-Agent': target.headers?.['User-Agent'] ?? [] };
      const { socket, statusCode = 0 } = await this.toProxy(proxy, { ...proxy, method: 'CONNECT', path, headers });
      if (statusCode >= 200 && statusCode <= 299) return socket;
      socket.destroy();
      status = statusCode;
    }
    throw new DeliveryError(`the proxy did not connect to the ${this.peer.name}, and returned HTTP ${status}`);
  }

  private allowedAddresses(target: HttpRequest): Promise<readonly string[]> {
    return new Promise((resolve, reject) => {
      this.signal.addEventListener('abort', () => reject(this.signal.reason));
      this.dialer.resolve(target, (outcome) => (outcome instanceof Error ? reject(outcome) : resolve(outcome)));
    });
  }

  /** The policy restricts what administrators name. The proxy is the choice of whoever runs the member. */
  private async toProxy(proxy: HttpRequest, sent: HttpRequest): Promise<IncomingMessage> {
    const dialer = new Dialer({ verifyTls: true }, TargetPolicy.unrestricted, this.owner);
    const headers = { ...sent.headers, 'Proxy-Authorization': proxy.headers?.Authorization ?? [] };
    const response = await this.exchange({ ...sent, headers }, () => dialer.connect(proxy)).catch((error: unknown) => {
      const cause = causeOf(error, { ...this.peer, name: 'proxy', caAdvice: extraCaAdvice });
      throw new DeliveryError(`the request to the proxy failed: ${cause}`);
    });
    if (response.statusCode === PROXY_AUTHENTICATION_REQUIRED)
      throw new DeliveryError("the proxy returned HTTP 407: check the user name and password in the proxy's URL");
    return response;
  }

  private exchange(target: HttpRequest, connect: () => Socket): Promise<IncomingMessage> {
    const { signal } = this;
    return new Promise((resolve, reject) => {
      signal.throwIfAborted();
      const sent = request({
        method: target.method,
        path: target.path,
        headers: wireHeaders(target),
        setHost: false,
        maxHeaderSize: limits.webhookResponseBytes,
        createConnection: () => {
          // Node removes its own listener from a tunnel. The next request on it then finds it closed.
          const socket = connect().on('error', () => {});
          signal.addEventListener('abort', () => socket.destroy());
          return socket;
        },
      });
      signal.addEventListener('abort', () => reject(signal.reason));
      sent.on('response', (response) => resolve(response.on('error', () => {})));
      sent.on('connect', resolve);
      sent.on('error', reject);
      // After a protocol upgrade, Node closes the connection without an error.
      sent.on('close', () => reject(new DeliveryError(closedEarly)));
      sent.end(target.body === undefined ? undefined : Buffer.from(target.body));
    });
  }
}
