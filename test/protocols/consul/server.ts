/** A server that speaks Consul's HTTP API, as the comparisons see it. */
export interface Server {
  readonly name: string;
  /** The base URL, in the form http://host:port. */
  readonly url: string;
  /** The tail of its processes' output. */
  readonly output: string;
  /** Waits until the agent's registrations have reached the catalog. */
  settled(): Promise<void>;
  stop(): Promise<void>;
}
