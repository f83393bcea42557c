/** What the comparisons need to know of a server that speaks Consul's HTTP API. */
export interface Server {
  readonly name: string;
  /** http://host:port */
  readonly url: string;
  /** The end of what its processes have printed. */
  readonly output: string;
  /** Waits until what its agent has been told is in its catalogue. */
  settled(): Promise<void>;
  stop(): Promise<void>;
}
