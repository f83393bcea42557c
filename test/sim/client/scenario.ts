/** A scenario is plain data, so that it can be printed, shrunk and stored. Times are in milliseconds from its start. */

export interface LinkShape {
  readonly rttMs: number;
  /** In each direction. */
  readonly bytesPerSecond: number;
  /** How much an idle link lets pass at once. */
  readonly burstBytes: number;
  /** The length of the queue that all connections share. */
  readonly queueMs: number;
}

export interface Way {
  /** What the program is given as its endpoints. A tunnel leads to the first member. */
  readonly kind: 'addresses' | 'oneAddress' | 'name' | 'balancer' | 'proxy' | 'tunnel';
  /** Where the members' own addresses lead from the program's host. */
  readonly advertised: 'reachable' | 'dropped' | 'refused' | 'foreign';
  /** The interval of a load balancer's or proxy's health checks. */
  readonly checkMs?: number;
}

export function hasFront({ kind }: Pick<Way, 'kind'>): boolean {
  return kind === 'balancer' || kind === 'proxy' || kind === 'tunnel';
}

/** A call that the program repeats. The next one starts `everyMs` after the last, but not before that has ended. */
export interface Calls {
  readonly kind: 'write' | 'read' | 'serializableRead' | 'bulk';
  readonly at: number;
  readonly everyMs: number;
  readonly bytes: number;
  /** The number of writes in each flush of a bulk writer. */
  readonly count?: number;
  /** By default, the calls go on to the end. */
  readonly forMs?: number;
}

/** A view of `count` items, of which another program changes one every `everyMs`. */
export interface View {
  readonly kind: 'documents' | 'instances';
  readonly at: number;
  readonly everyMs: number;
  readonly bytes: number;
  readonly count: number;
}

export interface Registration {
  readonly kind: 'registration';
  readonly at: number;
  readonly ttlMs: number;
  /** A scenario needs this if the registration can fail. */
  readonly retryInBackground?: boolean;
}

export type Work = Calls | View | Registration;

export interface MemberFault {
  /**
   * `stop` is a graceful exit. `unreachable` drops only the program's packets, and `vanish` everyone's. `displace` kills
   * the member and gives its address to another cluster. A `crowded` member asks its clients to move.
   */
  readonly kind: 'kill' | 'stop' | 'freeze' | 'cutOff' | 'trail' | 'unreachable' | 'vanish' | 'displace' | 'crowded';
  readonly at: number;
  readonly forMs: number;
  /** A member's ID, the one that got the last request, or the one that commits the next write, before it responds. */
  readonly member: number | 'leader' | 'current' | 'writer';
  readonly lagMs?: number;
}

export interface ProgramFault {
  readonly kind: 'pause' | 'linkDown' | 'resolverDown';
  readonly at: number;
  readonly forMs: number;
}

/** A NAT forgets the connections that have been idle for `idleMs`. */
export interface NatFault {
  readonly kind: 'nat';
  readonly at: number;
  readonly idleMs: number;
  readonly how: 'silent' | 'reset';
}

export type Fault = MemberFault | ProgramFault | NatFault;

export interface Scenario {
  /** For the client's random choices, and the network's. */
  readonly seed: number;
  readonly members: number;
  readonly electionMs: number;
  readonly commitMs: number;
  readonly credentials: 'none' | 'token' | 'password';
  readonly way: Way;
  readonly link: LinkShape;
  readonly work: readonly Work[];
  readonly faults: readonly Fault[];
  /** All faults end by then. The program goes on until the client must have recovered. */
  readonly durationMs: number;
}
