import { FatalError } from '../../base/errors.js';
import type { Log } from '../../base/log.js';
import { DnsServer, type DnsServerOptions } from './server.js';

/** Interval between attempts to bind the port. */
const bindRetryMs = 250;

/**
 * A DNS port shared by the members on one host. One member serves it, and another takes over when that member exits.
 */
export class SharedDnsPort {
  readonly waitsUntilCurrent = false;
  private server: DnsServer | undefined;
  private timer: NodeJS.Timeout | undefined;
  private stopped = false;
  private hasWarned = false;

  constructor(
    private readonly options: DnsServerOptions,
    private readonly log: Log,
  ) {}

  /** Starts serving, and keeps retrying while the port is unavailable. */
  start(): void {
    const server = new DnsServer(this.options);
    server.start().then(
      () => {
        this.server = server;
        if (this.stopped) server.stop();
      },
      (error: unknown) => {
        if (this.stopped) return;
        this.timer = setTimeout(() => this.start(), bindRetryMs);
        const { code } = (error instanceof FatalError ? error.cause : error) as NodeJS.ErrnoException;
        if (code === 'EADDRINUSE' || this.hasWarned) return;
        this.hasWarned = true;
        this.log.warn({ err: error }, 'failed to open the Consul DNS port; retrying');
      },
    );
  }

  stop(): void {
    this.stopped = true;
    clearTimeout(this.timer);
    this.server?.stop();
  }
}
