import { createSocket, type Socket } from 'node:dgram';
import { isIP } from 'node:net';
import type { Check } from './check.js';
import type { Dialer } from './dialer.js';
import { type Probe, type ProbeResult, passed, unguarded } from './probe.js';

/** An ICMP error arrives within one round trip, so waiting longer would only hold a probe slot. */
const maxWaitMs = 1_000;

/**
 * Sends an empty datagram. Passes on a reply or on no response, and fails if the host reports that the port is closed.
 */
export class UdpProbe implements Probe {
  constructor(
    private readonly check: Check,
    readonly dialer: Dialer,
  ) {}

  run(done: (result: ProbeResult) => void, guard = unguarded): () => void {
    const { check, dialer } = this;
    let over = false;
    let socket: Socket | undefined;
    let silence: NodeJS.Timeout | undefined;
    const abort = (): void => {
      if (over) return;
      over = true;
      clearTimeout(silence);
      socket?.close();
    };
    const finish = guard((result: ProbeResult): void => {
      if (over) return;
      abort();
      done(result);
    });
    const fail = (error: Error): void => finish(dialer.resultOf(error));
    const send = (error?: Error): void => {
      if (over) return;
      if (error) {
        fail(error);
        return;
      }
      // If this process was blocked, an error may be waiting to be read.
      silence = setTimeout(() => setImmediate(finish, passed), Math.min(maxWaitMs, check.timeoutMs / 2));
      socket?.send('', (failure) => failure && fail(failure));
    };
    const open = (outcome: readonly string[] | Error): void => {
      if (over) return;
      if (outcome instanceof Error) {
        fail(outcome);
        return;
      }
      const [address = ''] = outcome;
      socket = createSocket(isIP(address) === 6 ? 'udp6' : 'udp4');
      socket.on('message', () => finish(passed)).on('error', fail);
      socket.connect(check.port, address, guard(send));
    };
    dialer.resolve(check, guard(open));
    return abort;
  }

  close(): void {}
}
