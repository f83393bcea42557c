/**
 * The events that webhooks receive. They are stored as JSON until they are delivered, so their fields are part of the
 * storage format. They name documents, but never contain a value, a hash, or an error message that could quote one.
 */
import type { Provenance } from '../../base/documents/provenance.js';
import type { WebhookEventType } from '../../base/webhooks.js';

type TypesOf<Group extends string> = Extract<WebhookEventType, `${Group}.${string}`>;

interface InNamespace {
  readonly namespace: string;
  /** The revision that caused the event. */
  readonly revision: number;
}

export interface PublicationData extends InNamespace, Provenance {
  readonly documents: readonly {
    readonly key: string;
    readonly version: number;
    readonly deleted: boolean;
    readonly secret: boolean;
  }[];
  readonly author: string;
  readonly comment: string;
}

export interface ReleaseData extends InNamespace, Pick<Provenance, 'user' | 'commit'> {
  readonly id: number;
  readonly documents: readonly { readonly key: string; readonly version: number }[];
  readonly author: string;
  readonly comment: string;
  /** The current step, counted from 1. */
  readonly step: number;
  readonly steps: number;
  /** True if canary analysis caused the event. Otherwise `actor` did. */
  readonly automatic: boolean;
  readonly actor: string;
  /** The authenticated user behind `actor`. */
  readonly actorUser?: string;
  readonly reason: string;
}

export interface ProposalData extends InNamespace {
  readonly id: number;
  readonly documents: readonly { readonly key: string; readonly deleted: boolean }[];
  readonly author: string;
  readonly comment: string;
  readonly approvers: readonly string[];
  readonly requiredApprovals: number;
  /** When the changes are to be published and reverted, in Unix milliseconds. 0 means not scheduled. */
  readonly publishAtMs: number;
  readonly revertAtMs: number;
  /** The reason for bypassing review, or empty. */
  readonly override: string;
  /** Why the proposal was withdrawn or reverted, or empty. */
  readonly reason: string;
}

export interface ServiceData extends InNamespace {
  readonly service: string;
  /** The number of listed local instances, healthy or not. */
  readonly instances: number;
  /** When the service lost its last healthy instance, in Unix milliseconds. */
  readonly downSinceMs: number;
  /** For `service.down`: the changes that came shortly before. The leader adds them on delivery, so they are not stored. */
  readonly candidates?: readonly CandidateData[];
}

export interface FailoverData extends InNamespace {
  readonly service: string;
  /** The region of the service's first remote instance, or of its last one. */
  readonly region: string;
  /** The number of healthy local instances. */
  readonly usable: number;
}

/** An entry of the change log. */
export interface CandidateData {
  readonly id: number;
  readonly atMs: number;
  readonly kind: string;
  readonly action: string;
  readonly relation: string;
  readonly role: string;
  readonly summary: string;
  readonly namespace: string;
  readonly documents: readonly { readonly key: string; readonly version: number }[];
  readonly author: string;
  readonly user: string;
  readonly reason: string;
}

export interface AlarmData {
  readonly kind: string;
  /** The name of the affected member. */
  readonly member: string;
  readonly message: string;
  readonly sinceMs: number;
}

export interface TokenData {
  readonly user: string;
  readonly name: string;
  readonly expiresAtMs: number;
}

export type WebhookEvent =
  | { readonly type: TypesOf<'config'>; readonly data: PublicationData }
  | { readonly type: TypesOf<'release'>; readonly data: ReleaseData }
  | { readonly type: TypesOf<'proposal'>; readonly data: ProposalData }
  | { readonly type: 'service.down' | 'service.recovered'; readonly data: ServiceData }
  | { readonly type: 'service.failover' | 'service.failback'; readonly data: FailoverData }
  | { readonly type: TypesOf<'alarm'>; readonly data: AlarmData }
  | { readonly type: TypesOf<'token'>; readonly data: TokenData };

export type EventOf<Group extends string> = Extract<WebhookEvent, { readonly type: `${Group}.${string}` }>;

/** An event in the backlog of at least one webhook. */
export type QueuedEvent = WebhookEvent & {
  /** Increases with every event in the cluster. */
  readonly sequence: number;
  /** The leader's wall-clock time when the event happened. */
  readonly atMs: number;
  /** The IDs of the webhooks that the event was queued for. */
  readonly to: readonly number[];
  /** The webhooks whose full backlog dropped the event while it kept older ones. */
  readonly droppedBy?: readonly number[];
};

export function alarmName({ kind, member }: Pick<AlarmData, 'kind' | 'member'>): string {
  return `${kind}/${member}`;
}
