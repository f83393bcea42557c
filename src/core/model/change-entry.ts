/**
 * The records of the change log. They are stored as JSON, so their fields are part of the storage format, and empty
 * ones are omitted. They name document versions, but never contain a value, a hash or a message that could quote one.
 */

import type { QuotaTarget } from '../../base/quotas/quotas.js';
import type { ChangeContext, ChangeGroup } from './change-context.js';
import type { DocumentName } from './config-keys.js';
import type { Grant } from './grant.js';

/** The author of a change, and its reason. */
export interface ChangeAuthor {
  /** The name that the caller stated. */
  readonly author?: string | undefined;
  readonly user?: string | undefined;
  readonly reason?: string | undefined;
  readonly commit?: string | undefined;
  /** Set if the cluster or an instance made the change. The `reason` of a release is then a stored message. */
  readonly automatic?: true | undefined;
  /** The reason for bypassing a freeze or a release policy. */
  readonly override?: string | undefined;
}

export interface ChangedDocument {
  readonly key: string;
  readonly version: number;
  /** The stable version before the change. Absent if the document did not exist. */
  readonly previousVersion?: number | undefined;
  readonly deleted?: true | undefined;
  /** Set if either version is a secret. */
  readonly secret?: true | undefined;
}

export interface DocumentChange extends ChangedDocument {
  readonly kind: 'document';
  readonly action: 'published' | 'deleted' | 'rolled_back';
  readonly rollbackTo?: number | undefined;
  /** The release that was promoted. */
  readonly release?: number | undefined;
  /** Set if the document changed only because these layers did. */
  readonly layers?: readonly DocumentName[] | undefined;
  /** Set for a rollback to the time before the first version. */
  readonly undoesCreation?: true | undefined;
}

export interface ReleaseChange {
  readonly kind: 'release';
  readonly action: 'started' | 'advanced' | 'paused' | 'suspended' | 'resumed' | 'promoted' | 'aborted' | 'rolled_back';
  readonly release: number;
  readonly documents: readonly ChangedDocument[];
  /** Counted from 1. */
  readonly step: number;
  readonly steps: number;
}

/** The JSON of a settings record. `before` is absent if there was none. */
export interface SettingsTexts {
  readonly before?: string | undefined;
  readonly after: string;
}

/** The texts include the credentials of health checks, so that the change can be undone. Never output them as they are. */
export interface SettingsChange extends SettingsTexts {
  readonly kind: 'settings';
  readonly action: 'changed';
  readonly service: string;
  /** The version that the change wrote. */
  readonly version: number;
}

export interface StatusChange {
  readonly kind: 'drain' | 'override';
  readonly action: 'started' | 'ended' | 'set' | 'cleared';
  readonly service: string;
  readonly instance: string;
  /** The status overrides. Each is absent if there was none. */
  readonly before?: { readonly status: string; readonly reason?: string | undefined } | undefined;
  readonly after?: { readonly status: string } | undefined;
  /** Set if the instance's status itself changed, not its override. A caller without a lease or an operator does that. */
  readonly direct?: true | undefined;
  /** Changing an override replaces such a direct status. Each is absent if the instance had none. */
  readonly directBefore?: string | undefined;
  readonly directAfter?: string | undefined;
}

export interface WeightChange {
  readonly kind: 'override';
  readonly action: 'weight_set' | 'weight_cleared';
  readonly service: string;
  readonly instance: string;
  /** The weight overrides. Each is absent if there was none. */
  readonly before?: number | undefined;
  readonly after?: number | undefined;
}

export function isWeightChange(entry: StatusChange | WeightChange): entry is WeightChange {
  return entry.action === 'weight_set' || entry.action === 'weight_cleared';
}

/** Drains without an override, as when instances shut down. Those of a rolling restart share one entry. */
export interface SelfDrain {
  readonly kind: 'drain';
  readonly action: 'self_drained';
  readonly service: string;
  /** The first instance. */
  readonly instance: string;
  readonly count: number;
}

export interface Deployment {
  readonly kind: 'deployment';
  readonly action: 'started';
  readonly service: string;
  /** The first instance of the version. */
  readonly instance: string;
  readonly version: string;
  /** The version that most other instances had, or else the one that was deployed last. */
  readonly previousVersion?: string | undefined;
}

export interface OutageChange {
  readonly kind: 'outage';
  readonly action: 'down' | 'recovered';
  readonly service: string;
  readonly instances: number;
  readonly downSinceMs?: number | undefined;
}

/** A service has got its first remote instance or lost its last one, or its evacuation has started or ended. */
export interface FailoverChange {
  readonly kind: 'failover';
  readonly action: 'failover' | 'failback' | 'evacuated' | 'returned';
  readonly service: string;
  readonly region: string;
  /** The number of usable local instances. */
  readonly usable: number;
}

/** A change to the settings of a namespace, which include its release policies. */
export interface PolicyChange extends SettingsTexts {
  readonly kind: 'policy';
  readonly action: 'changed';
}

export interface SchemaChange {
  readonly kind: 'policy';
  readonly action: 'schema_set' | 'schema_deleted';
  readonly pattern: string;
  /** The texts. Each is absent if there was no schema, and both are below feature level `fullTimeline`. */
  readonly before?: string | undefined;
  readonly after?: string | undefined;
}

/** A freeze that reaches its end has no second entry. */
export interface FreezeChange {
  readonly kind: 'freeze';
  readonly action: 'started' | 'ended';
  readonly untilMs?: number | undefined;
}

/** The instances of a service that one request removed without showing that it owns them. */
export interface Deregistration {
  readonly kind: 'instance';
  readonly action: 'deregistered';
  readonly service: string;
  /** The first instance. */
  readonly instance: string;
  readonly count: number;
  /** How many of them were usable. */
  readonly usable: number;
}

/** Something that the log records field by field. `namespace` is empty if it belongs to the whole cluster. */
export type LoggedResource = { readonly namespace: string; readonly name: string } & (
  | { readonly kind: 'access'; readonly type: 'user' | 'role' | 'token' | 'authentication' }
  | { readonly kind: 'issuer' | 'webhook' | 'encryption' | 'namespace' }
  | { readonly kind: 'quota'; readonly scope: QuotaTarget['scope'] }
  | { readonly kind: 'instance'; readonly service: string; readonly instance: string }
  /** In a maintenance, `name` is the Consul node. */
  | { readonly kind: 'nacos' | 'maintenance'; readonly service: string }
  /** One version of a document, or all of them. */
  | { readonly kind: 'history'; readonly key: string; readonly version?: number }
);

export type FieldValue = string | number | boolean | readonly string[] | undefined;

export type ResourceChange = LoggedResource & {
  readonly action: 'added' | 'changed' | 'removed';
  /** A list has only the items that were removed (`before`) or added (`after`). A credential is `true` if it is set. */
  readonly fields: readonly {
    readonly name: string;
    readonly before?: FieldValue;
    readonly after?: FieldValue;
    readonly hidden?: true | undefined;
  }[];
  /** The grants that the user, role or token has lost. */
  readonly revoked?: readonly Grant[] | undefined;
};

export interface MemberChange {
  readonly kind: 'member';
  readonly action: 'added' | 'promoted' | 'changed' | 'removed';
  readonly name: string;
}

/** The note that the leader writes into a membership entry for the change log. */
export interface MembershipNote {
  readonly atMs: number;
  readonly changes: readonly (MemberChange & ChangeAuthor)[];
}

export interface RestoreChange {
  readonly kind: 'restore';
  readonly action: 'restored' | 'loss_accepted';
  /** The last revision that survived. */
  readonly fromRevision: number;
}

export type ServiceChange =
  | Deregistration
  | SettingsChange
  | StatusChange
  | WeightChange
  | SelfDrain
  | Deployment
  | OutageChange
  | FailoverChange;

/** An entry before the log has numbered it. */
export type NewEntry = (
  | DocumentChange
  | ReleaseChange
  | ServiceChange
  | PolicyChange
  | SchemaChange
  | FreezeChange
  | ResourceChange
  | MemberChange
  | RestoreChange
) &
  ChangeAuthor &
  ChangeGroup &
  Pick<ChangeContext, 'undoes'> & { readonly namespace: string };

export interface EntryStamp {
  /** Increases with every record. */
  readonly id: number;
  readonly revision: number;
  /** The leader's wall-clock time. */
  readonly atMs: number;
}

export type ChangeEntry = NewEntry & EntryStamp;

/** Returns the keys of the documents that an entry is about. */
export function keysOfEntry(entry: ChangeEntry): string[] {
  if ('key' in entry) return [entry.key];
  return entry.kind === 'release' ? entry.documents.map(({ key }) => key) : [];
}

/** Counts a service's local instances. */
export interface InstanceCounts {
  /** Instances that are UP and PASSING. A SUSPECT one is not usable, or self-preservation would hide the worst outages. */
  readonly usable: number;
  /** Instances that have failed or are SUSPECT. */
  readonly failing: number;
  readonly instances: number;
}

/** A service's counts from `atMs` on. Changes in one direction within a few seconds share a point. */
export interface UsablePoint extends InstanceCounts, EntryStamp {
  readonly namespace: string;
  readonly service: string;
  /** Set if usable instances were lost or more are failing: the number of usable instances before. */
  readonly fellFrom?: number | undefined;
  /** The revision of the last change that the point includes. */
  readonly lastRevision: number;
  /** Set if the fall was not a planned one, such as a drain or a scale-down that leaves enough instances. */
  readonly worse?: true | undefined;
}
