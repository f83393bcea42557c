/** History records for the Consul, Eureka and ZooKeeper protocols (see history.ts). */

export type Protocol = 'consul' | 'eureka' | 'zookeeper';

/** A read or write of something that holds one value: a key, a znode, or the metadata of an instance. */
export interface RegisterCall {
  readonly protocol: Protocol;
  readonly register: string;
  readonly kind: 'read' | 'write';
  /** No two writes of a run have the same value, except for '', which stands for a deletion or for nothing found. */
  readonly value: string;
  readonly begin: number;
  readonly end: number;
  /** A write that is not acknowledged may take effect later, or never. Failed reads are not recorded. */
  readonly acknowledged: boolean;
  /** The read was made after all writes had ended. */
  readonly final?: true;
}

/** A time during which a client certainly held its protocol's lock. */
export interface LockHold {
  readonly protocol: Protocol;
  readonly holder: string;
  readonly begin: number;
  readonly end: number;
}
