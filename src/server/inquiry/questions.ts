/** What members ask each other for callers and for releases, as JSON. The asking member has checked the caller's rights. A change here asks for a level. */

import type { Key } from '../../base/ids.js';
import type { MasterKeyId } from '../../core/model/secret.js';
import type { Subject } from '../../replica/watch/subscriptions.js';
import type { Cluster, MemberReport } from '../../wire/http/cluster.js';
import type { Subscribers } from '../../wire/http/subscribers.js';
import type { ListAuditRequest, Uptake } from '../../wire/proto/gen/quorate.js';
import type { Page } from '../audit/list.js';
import type { Places, PlacesQuery, WatchRow } from '../config/canary/census.js';
import type { UptakeQuery } from '../config/uptake.js';
import type { LastProbe } from '../registry/checks/running-check.js';

export interface Questions {
  status: null;
  /** `revision`: of the last change of the service or document. */
  subscribers: { kind: Subject['kind']; namespace: string; name: string; revision: number };
  subscriberCounts: null;
  uptake: UptakeQuery;
  places: PlacesQuery;
  /** From level `canaryAccuracy` on, as is `step`. */
  candidates: PlacesQuery;
  releaseWatches: { namespace: string; id: number; step?: number | undefined };
  probes: Key;
  masterKeys: null;
  wallClock: null;
  audit: { request: ListAuditRequest; scanBytes?: number };
}

export interface Answers {
  status: {
    report: Omit<MemberReport, 'atMs'>;
    alarms: Cluster['alarms'];
    /** Another one when a subscriber has come, gone or moved on. */
    subscribersTags: Record<Subject['kind'], string>;
    /** Members of 0.2.0 leave it out. */
    consulDisabled?: boolean;
  };
  subscribers: Omit<Subscribers, 'silent'>;
  /** By `namespace/service`, and `namespace/` for those that follow all its services. */
  subscriberCounts: [string, number][];
  uptake: Uptake;
  places: Places;
  candidates: WatchRow[];
  /** Null: it lags, and does not know the release. That counts as silence. */
  releaseWatches: WatchRow[] | null;
  probes: (LastProbe | null)[];
  masterKeys: { keys: MasterKeyId[]; problem: string };
  /** Milliseconds since 1970. */
  wallClock: number;
  audit: Page & { recording: boolean };
}

export type Topic = keyof Questions;

export interface Inquiry<T extends Topic = Topic> {
  readonly topic: T;
  readonly question: Questions[T];
}

export function encodeJson(value: unknown): Buffer {
  return Buffer.from(JSON.stringify(value));
}
