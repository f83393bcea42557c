import type { Complaints } from '../../base/complaints.js';
import type { Calls } from '../../server/call/calls.js';
import type { KeepAliveBatcher } from '../../server/grpc/keep-alive.js';
import type { Credentials } from './credentials.js';
import type { JuteWriter } from './jute/writer.js';
import type { Session } from './session.js';
import type { Traffic } from './traffic.js';
import type { Watcher, Watches } from './watches.js';

/** What all connections of a member share. */
export interface Shared {
  readonly calls: Calls;
  readonly renewals: KeepAliveBatcher;
  readonly watches: Watches;
  readonly traffic: Traffic;
  readonly complaints: Complaints;
}

/** A connection after its handshake, as its requests see it. */
export interface Client {
  readonly credentials: Credentials;
  readonly session: Session;
  readonly watcher: Watcher;
  readonly out: JuteWriter;
  /** It came by the client port, where etcd's API passes ACLs by as an import does. */
  readonly mayImport: boolean;
}
