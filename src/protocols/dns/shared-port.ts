import { FatalError } from '../../base/errors.js';
import type { Log } from '../../base/log.js';
import { DnsServer, type DnsServerOptions } from './server.js';

/** How often a member looks whether the port is free. */
const lookMs = 250;

/** A DNS port that the members of one machine share: one answers there, and when it has ended another does so. */
export class SharedDnsPort {
  private server: DnsServer | undefined;
  private timer: NodeJS.Timeout | undefined;
  private stopped = false;
  private complained = false;

  constructor(
    private readonly options: DnsServerOptions,
    private readonly log: Log,
  ) {}

  /** Answers now or as soon as it can. */
  start(): void {
    const server = new DnsServer(this.options);
    server.start().then(
      () => {
        this.server = server;
        if (this.stopped) server.stop();
      },
      (error: unknown) => {
        if (this.stopped) return;
        this.timer = setTimeout(() => this.start(), lookMs);
        const { code } = (error instanceof FatalError ? error.cause : error) as NodeJS.ErrnoException;
        if (code === 'EADDRINUSE' || this.complained) return;
        this.complained = true;
        this.log.warn({ err: error }, "the port for Consul's DNS names cannot be opened; trying on");
      },
    );
  }

  stop(): void {
    this.stopped = true;
    clearTimeout(this.timer);
    this.server?.stop();
  }
}
