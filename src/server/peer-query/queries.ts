/**
 * The JSON peer queries that members send each other, for client requests and canary analysis. The querying member has
 * already checked the caller's permissions. Changing these types requires a new feature level, except to add
 * a field that older members can ignore. `npm test` compares them with the last release (src/member/formats.ts).
 */

import type { SeenCredentials } from '../../base/conditions/credentials.js';
import type { Key } from '../../base/ids.js';
import type { UsageRow } from '../../base/quotas/usage.js';
import type { MasterKeyId } from '../../core/model/secret.js';
import type { Handshake } from '../../net/tls/client-certificates.js';
import type { LastProbe } from '../../probes/running-check.js';
import type { WatchSubject } from '../../replica/watch/subscriptions.js';
import type { Cluster, MemberReport } from '../../wire/http/cluster.js';
import type { Subscriber, Subscribers } from '../../wire/http/subscribers.js';
import type { ConsumerState, ListAuditRequest, Uptake } from '../../wire/proto/gen/quorate.js';
import type { Page } from '../audit/list.js';
import type { ServiceDocumentsQuery } from '../changes/service-documents.js';
import type { AdoptionQuery } from '../config/adoption.js';
import type { PollRow } from '../config/polling/latest-polls.js';
import type { LocalReaders, ReadersQuery } from '../config/readers/local-readers.js';
import type { Identities, IdentitiesQuery } from '../releases/candidate-list.js';
import type { Ranks, RanksQuery, WatchRow } from '../releases/consumer-list.js';

export interface PeerQueries {
  status: null;
  /** `revision` is the revision of the last change to the service or document. */
  subscribers: { kind: WatchSubject['kind']; namespace: string; name: string; revision: number };
  subscriberCounts: null;
  uptake: AdoptionQuery;
  /** A long poll for a change of the tag in an `uptake` result. */
  adoptionChange: { revision: number; tag: string };
  load: null;
  places: RanksQuery;
  candidates: RanksQuery;
  identities: IdentitiesQuery;
  readers: ReadersQuery;
  serviceDocuments: ServiceDocumentsQuery;
  namespaceConsumers: string;
  releaseWatches: { namespace: string; id: number; step?: number | undefined };
  probes: Key;
  masterKeys: null;
  wallClock: null;
  usage: null;
  alarms: null;
  /** The names of client certificates. */
  handshakes: string[];
  audit: { request: ListAuditRequest; scanBytes?: number };
}

export interface PeerQueryResults {
  status: {
    report: Omit<MemberReport, 'atMs'>;
    alarms: Cluster['alarms'];
    /** Tags that change whenever a subscriber connects, disconnects or makes progress. */
    subscribersTags: Record<WatchSubject['kind'], string>;
    consulDisabled?: boolean;
    credentials?: SeenCredentials;
  };
  /** Polling consumers have separate rows, so that one that polls several members can be counted once. */
  subscribers: Omit<Subscribers, 'silent'> & { pollers?: PollRow<Subscriber>[] };
  /** Counts keyed by `namespace/service`, or by `namespace/` for subscribers to all services of a namespace. */
  subscriberCounts: [string, number][];
  /** `tag` changes whenever the result may have changed. */
  uptake: Uptake & { pollers?: PollRow<ConsumerState>[]; tag?: string };
  adoptionChange: true;
  /** `clients` counts connections with open streams. A healthy member can take more clients. */
  load: { clients: number; appliedIndex: number; isHealthy: boolean };
  places: Ranks;
  candidates: WatchRow[];
  identities: Identities;
  readers: LocalReaders;
  /** The full names of the documents, for each service of the query. */
  serviceDocuments: string[][];
  namespaceConsumers: string[];
  /** Null if the member lags and does not know the release yet. That counts as no response. */
  releaseWatches: WatchRow[] | null;
  probes: (LastProbe | null)[];
  masterKeys: { keys: MasterKeyId[]; problem: string };
  /** Unix time in milliseconds. */
  wallClock: number;
  usage: UsageRow[];
  alarms: Cluster['alarms'];
  handshakes: Handshake[];
  audit: Page & { recording: boolean };
}

export type Topic = keyof PeerQueries;

export interface PeerQuery<T extends Topic = Topic> {
  readonly topic: T;
  readonly question: PeerQueries[T];
}

export function encodeJson(value: unknown): Buffer {
  return Buffer.from(JSON.stringify(value));
}
