/** Forwards DNS queries to the upstream servers that Consul calls recursors. Responses are not cached. */
import { createSocket } from 'node:dgram';
import { connect } from 'node:net';
import type { Log } from '../../base/log.js';
import { type Address, formatAddress } from '../../base/settings/address.js';
import { ThrottledLog } from '../../base/throttled-log.js';
import { errorMessage } from '../../base/thrown.js';
import { Rcode } from '../../foreign/dns/rcode.js';
import type { Transport } from '../../foreign/dns/response.js';
import { udpTarget } from '../../net/udp-target.js';
import type { AgentSettings } from './agent-settings.js';
import { isResponseTo, isTruncated, lengthBytes, rcodeOf, withLength } from './dns-messages.js';

const defaultTimeoutMs = 2_000;
/** Each query in flight needs a socket. The bound also ends a loop with a recursor that forwards to this agent. */
const maxInFlight = 256;

export class Recursors {
  private settings: AgentSettings = {};
  private inFlight = 0;
  private readonly throttledLog: ThrottledLog;

  constructor(log: Log) {
    this.throttledLog = new ThrottledLog(log);
  }

  configure(settings: AgentSettings): void {
    this.settings = settings;
  }

  get areConfigured(): boolean {
    return Boolean(this.settings.recursors?.length);
  }

  /** Tries each recursor once. Returns undefined if none has an answer. */
  async resolve(query: Buffer, transport: Transport): Promise<Buffer | undefined> {
    if (this.inFlight >= maxInFlight) return undefined;
    const { recursors = [], recursorTimeoutMs = defaultTimeoutMs, isRecursorOrderRandom } = this.settings;
    const first = isRecursorOrderRandom ? Math.floor(Math.random() * recursors.length) : 0;
    this.inFlight++;
    try {
      for (const recursor of [...recursors.slice(first), ...recursors.slice(0, first)]) {
        const response = await exchange(recursor, query, transport, recursorTimeoutMs).catch((error) => {
          const details = { recursor: formatAddress(recursor), error: errorMessage(error) };
          this.throttledLog.warn(details.recursor, details, 'a DNS recursor did not respond');
        });
        if (response && isFinal(response)) return response;
      }
      return undefined;
    } finally {
      this.inFlight--;
    }
  }
}

/** After a truncated response the client asks again over TCP. */
function isFinal(response: Buffer): boolean {
  return isTruncated(response) || rcodeOf(response) === Rcode.NOERROR || rcodeOf(response) === Rcode.NXDOMAIN;
}

/** Each exchange has its own connected socket, whose random port makes a response hard to forge. */
async function exchange({ host, port }: Address, query: Buffer, transport: Transport, timeoutMs: number) {
  let close = (): void => {};
  let hasEnded = false;
  let timer: NodeJS.Timeout | undefined;
  try {
    return await new Promise<Buffer>((resolve, reject) => {
      timer = setTimeout(() => reject(new Error('timed out')), timeoutMs);
      const onMessage = (message: Buffer): void => {
        if (isResponseTo(query, message)) resolve(message);
      };
      if (transport === 'udp') {
        udpTarget(host)
          .then(({ type, ip }) => {
            if (hasEnded) return;
            const socket = createSocket(type);
            close = () => void socket.close();
            socket.on('error', reject).on('message', onMessage);
            socket.once('connect', () => socket.send(query, (error) => error && reject(error)));
            socket.connect(port, ip);
          })
          .catch(reject);
        return;
      }
      const socket = connect({ host, port });
      close = () => void socket.destroy();
      let unread = Buffer.alloc(0);
      socket.on('error', reject).on('close', () => reject(new Error('no valid response')));
      socket.on('data', (chunk: Buffer) => {
        unread = Buffer.concat([unread, chunk]);
        if (unread.length < lengthBytes || unread.length < lengthBytes + unread.readUInt16BE(0)) return;
        onMessage(unread.subarray(lengthBytes, lengthBytes + unread.readUInt16BE(0)));
        socket.destroy();
      });
      socket.write(withLength(query));
    });
  } finally {
    hasEnded = true;
    clearTimeout(timer);
    close();
  }
}
