import { dial } from './light-transport.js';

/** A request that completes within the first quarter of this time costs no extra connection. */
const maxProbeMs = 2_000;

/**
 * Finds out whether a port accepts connections, while a request to it is pending. The kernel accepts them even for a
 * process that gets no CPU time, so this tells a slow member from one that is down or behind a firewall.
 */
export class PortProbe {
  readonly accepts: Promise<boolean>;
  private timer: NodeJS.Timeout | undefined;
  private socket: ReturnType<typeof dial> | undefined;

  /** @param timeoutMs the request's timeout, which the probe does not outlast */
  constructor(address: string, timeoutMs: number) {
    const quarterMs = Math.min(timeoutMs, maxProbeMs) / 4;
    this.accepts = new Promise<boolean>((resolve) => {
      this.timer = setTimeout(() => {
        this.socket = dial(address, undefined)
          .on('connect', () => resolve(true))
          .on('error', () => resolve(false));
        // If this process is slow too, the connection may be waiting behind the timer.
        this.timer = setTimeout(() => setImmediate(resolve, false), 3 * quarterMs);
      }, quarterMs);
    }).finally(() => this.close());
  }

  close(): void {
    clearTimeout(this.timer);
    this.socket?.destroy();
  }
}
