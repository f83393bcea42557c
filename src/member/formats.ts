/**
 * Every JSON format that a member stores, replicates or sends to its peers. Such JSON outlives the code that wrote it,
 * so its field names, types and literal values are frozen once released. The names of the TypeScript types are not.
 *
 * No code imports this module. `npm test` compares it with the last release and looks for formats that it lacks
 * (tools/formats), and `npm run docs` turns it into docs/reference/stored-formats.md. The keys below identify the
 * formats in that comparison, so they are frozen too.
 */
import type { Revision } from '../base/ids.js';
import type { Cutoff, LoginSession } from '../core/machine/auth/ended-sessions.js';
import type { RevokedToken } from '../core/machine/auth/revoked-tokens.js';
import type { AuditHeadRecord, AuthState } from '../core/machine/auth/table.js';
import type { ResourceField } from '../core/machine/changes/resource-entries.js';
import type { Commands } from '../core/machine/commands/all.js';
import type { AuthChange } from '../core/machine/commands/change-auth.js';
import type { ProposalMoveJson } from '../core/machine/commands/proposal-move.js';
import type { Horizon } from '../core/machine/kv/graveyard.js';
import type { ResumptionRecord } from '../core/machine/leases/resumption.js';
import type { HighestVersions } from '../core/machine/namespaces/removed-versions.js';
import type { HistoryFloor, NamespaceRemoval, TenantHistory } from '../core/machine/quotas/history-floors.js';
import type { StatusOverride } from '../core/machine/registry/instance-status-json.js';
import type { WeightOverride } from '../core/machine/registry/instance-weight-json.js';
import type { DeliveryProgress } from '../core/machine/webhooks/backlogs.js';
import type { Outage } from '../core/machine/webhooks/service-outages.js';
import type { CuratorInstance } from '../core/machine/znodes/discovery/derived-data.js';
import type { ZnodeSource } from '../core/machine/znodes/discovery/registration.js';
import type { AgentRecord, NodeRecord } from '../core/model/agent-record.js';
import type { ChangeContext } from '../core/model/change-context.js';
import type { ChangeEntry, MembershipNote, UsablePoint } from '../core/model/change-entry.js';
import type { HistoryHead } from '../core/model/config-keys.js';
import type { ItemRecord } from '../core/model/consul-item.js';
import type { Era } from '../core/model/era.js';
import type { EvacuationRecord } from '../core/model/evacuation.js';
import type { RequiredPermission } from '../core/model/grant.js';
import type { InstanceJson } from '../core/model/instance.js';
import type { Issuer } from '../core/model/issuer.js';
import type { Layer, LayeredSource } from '../core/model/layers.js';
import type { Catalog } from '../core/model/messages/catalog.js';
import type { NamespaceSettings } from '../core/model/namespace-settings.js';
import type { DirectoryLock, DirectoryRecord } from '../core/model/ownership.js';
import type { ContentHead, Proposal, ProposalTerms } from '../core/model/proposal.js';
import type { ProtocolFields } from '../core/model/protocol-fields.js';
import type { TenantQuota } from '../core/model/quota.js';
import type { AnalysisResult } from '../core/model/releases/analysis.js';
import type { Release } from '../core/model/releases/release.js';
import type { ReleasePlan } from '../core/model/releases/rollout.js';
import type { MasterKeyId, WrappedKey } from '../core/model/secret.js';
import type { SettingsJson } from '../core/model/service-settings.js';
import type { Role, Token, User } from '../core/model/users.js';
import type { Webhook } from '../core/model/webhook.js';
import type { AlarmData, QueuedEvent } from '../core/model/webhook-event.js';
import type { AgentLeaseRecord } from '../protocols/consul/agent/agent-leases.js';
import type { EventRecord } from '../protocols/consul/events/event-record.js';
import type { NodeMarker, ServiceMarker } from '../protocols/consul/import/import-markers.js';
import type { SessionRecord } from '../protocols/consul/sessions/sessions.js';
import type { EurekaRecord } from '../protocols/eureka/entry.js';
import type { ServiceRecord } from '../protocols/nacos/naming/service-record.js';
import type { NacosRecord } from '../protocols/nacos/naming/stored.js';
import type { DiscoveryRecord } from '../protocols/zookeeper/discovery-keeper.js';
import type { Summary } from '../replica/transport/summary.js';
import type { LoginFlow } from '../server/issuers/login-flow.js';
import type { PeerQueries, PeerQuery, PeerQueryResults } from '../server/peer-query/queries.js';
import type { Memory } from '../server/releases/measure.js';
import type { SnapshotFileMetadata } from '../storage/snapshot-file-layout.js';
import type { CommandIn } from '../wire/proto/gen/internal.js';

export interface Formats {
  /** These commands are JSON in the log. The others are protobuf. */
  commands: JsonCommands;
  /** Protobuf messages in the log have these JSON fields. */
  logFields: LogFields;
  /** Named records are part of the state, but are not keys and have no history. A name starts with one of these. */
  namedRecords: NamedRecords;
  /** Quorate's own keys are in the same revisioned key space as raw keys. `bytes` is a value that is not JSON. */
  keys: ReservedKeys;
  /** A member sends these queries to its peers, by topic. */
  peerQueries: PeerQueries;
  /** A peer responds with the result for the query's topic, or with null if it fails. */
  peerResults: PeerQueryResults;
  /** The remaining formats are in handshakes, backups, logins and other records. */
  other: OtherFormats;
  /** Errors and explanations are stored as a JSON array: one of these IDs, then its parameters. */
  messages: { [Id in keyof Catalog]: Parameters<Catalog[Id]> };
}

/** Derived from command.proto, so that every command with a `string json` field is listed. */
type JsonKind = {
  [K in keyof Commands]: NonNullable<CommandIn[K]> extends { json?: infer Json } ? OnlyText<Json, K> : never;
}[keyof Commands];
type OnlyText<Json, K> = [Json] extends [string] ? K : never;

type JsonCommands = { [K in JsonKind]: K extends keyof PartlyJson ? PartlyJson[K] : Commands[K] };

/** The commands whose JSON is not the command itself. */
interface PartlyJson {
  changeAuth: AuthChange;
  proposalMove: ProposalMoveJson;
}

interface LogFields {
  /** The context of any command. */
  context: ChangeContext;
  /** The permissions that a transaction on a protocol's records requires. */
  'txn.needs': RequiredPermission[];
  /** An instance that a transaction on a protocol's records writes. */
  'txn.instance': StoredInstance;
  /** The tenant whose history is compacted. */
  'compact.tenant': TenantHistory;
  /** The layers and own values of a published document. */
  'configChange.source': LayeredSource;
  /** The terms of a new proposal. */
  'propose.terms': ProposalTerms;
  /** The plan of a new release. */
  'releaseBegin.plan': ReleasePlan;
  /** The instance to register. */
  'register.json': StoredInstance;
  /** A service's new settings. */
  'putService.json': SettingsJson;
  /** The leader's description of a membership change, for the timeline. */
  'membership.note': MembershipNote;
}

interface NamedRecords {
  /** The head of a member's audit log. */
  'audit/': AuditHeadRecord;
  /** An entry of the timeline. */
  'change/entry/': ChangeEntry;
  /** The number of a service's usable instances at one time. */
  'change/usable/': UsablePoint;
  /** Ends all older login sessions of a principal. */
  'cutoff/': Cutoff;
  /** The revision up to which a tenant's history is compacted. */
  'floor/': HistoryFloor;
  /** The revision before which deletions may be missing from `grave/`. */
  'grave-horizon': Horizon;
  /** The last compacted deletion under a key prefix, for Consul's index. */
  'grave/': Revision;
  /** An OpenID Connect issuer. */
  'issuer/': Issuer;
  /** The key that signs login sessions. */
  'key/': string;
  /** A login session that has ended. */
  'logout/': LoginSession;
  /** A tenant quota. */
  'quota/': TenantQuota;
  /** The removal of a namespace. */
  'removal/': NamespaceRemoval;
  /** The end of the last outage. */
  'resumption/': ResumptionRecord;
  /** A recently revoked token. */
  'revoked/': RevokedToken;
  /** A role. */
  'role/': Role;
  /** Whether authentication is enabled, and its counters. */
  'state/': AuthState;
  /** The cluster's era, which a restore replaces. */
  'timeline/': Era;
  /** A token, by its hash. */
  'token/': Token;
  /** The key of an agent whose lease has expired without a renewal since the last outage. */
  'unrenewed-agent/': string;
  /** A user. */
  'user/': User;
  /** An active alarm that webhooks have been notified of. */
  'webhook/alarm/': AlarmData;
  /** The sequence number of the last event. */
  'webhook/counter/': number;
  /** An event in the backlog of one or more webhooks. */
  'webhook/event/': QueuedEvent;
  /** A service's outage. */
  'webhook/outage/': Outage;
  /** A webhook's delivery progress. */
  'webhook/progress/': DeliveryProgress;
  /** A webhook. */
  'webhook/settings/': Webhook;
  /** The last known wall-clock time, in Unix milliseconds. */
  'webhook/time/': number;
}

/** A value that is not JSON. */
type Bytes = Uint8Array;

interface ReservedKeys {
  /** `{namespace}/{key}`: a document's content. */
  '/quorate/config/': Bytes;
  /** `{namespace}/{key}/{version, 10 digits}`: a version, as one line of JSON and then its content. */
  '/quorate/history/': HistoryHead;
  /** `{namespace}`: a namespace's settings. */
  '/quorate/namespace/': NamespaceSettings;
  /** `{namespace}/{key, or prefix*}`: a JSON Schema, verbatim. */
  '/quorate/schema/': Bytes;
  /** `{namespace}/{key}`: a document's layers. */
  '/quorate/layers/': Layer[];
  /** `{namespace}/{id, 16 digits}`: a release, until its last version is pruned. */
  '/quorate/release/': Release;
  /** `{namespace}/{id, 16 digits}`: a release's latest analysis result. */
  '/quorate/judgement/': AnalysisResult;
  /** `{namespace}/{id, 16 digits}`: a proposal. Until it is published, `…/{n}` has its nth change, as one line of JSON and then the content. */
  '/quorate/proposal/': Proposal | ContentHead;
  /** `{namespace}`: the highest purged version. */
  '/quorate/purged/': number;
  /** The highest versions of all removed namespaces. */
  '/quorate/removed-versions': HighestVersions;
  /** The last revision before a jump that an import from ZooKeeper has caused. */
  '/quorate/skipped-revisions': number;
  /** The master key in use. */
  '/quorate/master-key': MasterKeyId;
  /** `{namespace}/{number, 10 digits}`: a wrapped data key. */
  '/quorate/secret/': WrappedKey;
  /** The directory that owns a tenant's resource, and the resource's digest. */
  '/quorate/owner/': Bytes;
  /** The same for a resource that only administrators can write. */
  '/quorate/admin-owner/': Bytes;
  /** `{name}`: a directory of `quorate apply`. */
  '/quorate/directory/': DirectoryRecord;
  /** `{name}`: a directory's lock. */
  '/quorate/directory-lock/': DirectoryLock;
  /** `{namespace}/{service}/{instance}`: an instance, attached to its lease. */
  '/quorate/registry/': StoredInstance;
  /** `{namespace}/{service}/{instance}`: a recently expired instance, for self-preservation. */
  '/quorate/guard/': StoredInstance;
  /** `{namespace}/{service}/{instance}`: a status override. */
  '/quorate/mark/': StatusOverride;
  /** `{namespace}/{service}/{instance}`: a weight override. */
  '/quorate/weight/': WeightOverride;
  /** `{namespace}/{service, or prefix*}`: an evacuation. */
  '/quorate/evacuation/': EvacuationRecord;
  /** `{namespace}/{service}`: a service's settings with defaults filled in. Their version is the key's. */
  '/quorate/service/': SettingsJson;
  /** `{namespace}/{service}`: the cursor for resetting health after a service's checks are removed. */
  '/quorate/passing/': Bytes;
  /** `{namespace}/{service}`: a service that a Nacos client has created. */
  '/quorate/nacos-service/': ServiceRecord;
  /** The base paths of `zookeeper.discovery`. */
  '/quorate/zookeeper/discovery': DiscoveryRecord;
  /** The cursor for applying a change of those base paths. */
  '/quorate/zookeeper/discovery-cursor': Bytes;
  /** `{node}`: a node. */
  '/quorate/consul/node/': NodeRecord;
  /** `{node}`: a live agent, attached to its lease. */
  '/quorate/consul/agent/': AgentLeaseRecord;
  /** `{node}`: empty. The node's agent stopped on purpose. */
  '/quorate/consul/stopped/': Bytes;
  /** `{node}/{id}`: the key of a service's instance. */
  '/quorate/consul/service/': Bytes;
  /** `{node}/{id}`: the key of a check's instance, or empty for a node check. */
  '/quorate/consul/check/': Bytes;
  /** `{node}/{id}`: empty, and attached to the lease of a TTL check. */
  '/quorate/consul/ttl/': Bytes;
  /** `{id}`: a session. */
  '/quorate/consul/session/': SessionRecord;
  /** `{session}`: empty. It keeps the lease of the session's lock delay in use. */
  '/quorate/consul/claim/': Bytes;
  /** `{session}`: empty, and written whenever the session acquires a lock. */
  '/quorate/consul/claim/locks/': Bytes;
  /** `{node}/{session}`: empty. The session depends on the node's checks. */
  '/quorate/consul/claim/checks/': Bytes;
  /** `{key}`: the flags and lock index of a KV entry. */
  '/quorate/consul/item/': ItemRecord;
  /** `{key}`: the ID of the session that holds the lock. */
  '/quorate/consul/lock/': Bytes;
  /** `{key}`: the ID of the session whose lock delay applies. */
  '/quorate/consul/delay/': Bytes;
  /** `{prefix}/{member}`: the namespace that a member serves as a mount. */
  '/quorate/consul/mount/': Bytes;
  /** `{number}`: a user event. */
  '/quorate/consul/event/': EventRecord;
  /** `{node}`: marks an imported node. */
  '/quorate/consul/import/node/': NodeMarker;
  /** `{node}/{id}`: marks an imported service. */
  '/quorate/consul/import/service/': ServiceMarker;
  /** `{host}/{service}/{node}/{id}`: empty. It indexes imported services by host. */
  '/quorate/consul/import/host/': Bytes;
}

/** core/model cannot import the protocols, so InstanceJson leaves the types of their fields open. */
interface StoredInstance extends InstanceJson {
  /** Present if the instance was registered through Consul's API. */
  readonly agent?: AgentRecord;
  readonly eureka?: EurekaRecord;
  readonly nacos?: NacosRecord;
  readonly zookeeper?: ZnodeSource;
  /** Present in a copy of an instance that another protocol registered. */
  readonly protocolFields?: Partial<ProtocolFields>;
}

interface OtherFormats {
  /** A member's description of itself in the peer handshake. */
  summary: Summary;
  /** The envelope of a peer query. */
  peerQuery: Record<keyof PeerQuery, unknown>;
  /** The `memory` field of a canary analysis result, in the log and in its record. Only the leader reads it. */
  analysisMemory: Memory;
  /** A name in the `fields` of a timeline entry. */
  resourceField: ResourceField;
  /** The metadata of a backup file. */
  backupMetadata: SnapshotFileMetadata;
  /** The data of a znode that is derived from an instance. */
  derivedZnode: CuratorInstance;
  /** The state of a single sign-on. One member encrypts it for the client, and any other may get it back. */
  loginFlow: LoginFlow;
}
