/** The Quorate client for TypeScript and JavaScript. This is the entry point of `import … from 'quorate'`. */
import './bundler-support.js';
import '../base/disposable.js';

export type { ChangeKind } from '../base/change-kinds.js';
export type { ClusterCondition, Severity } from '../base/conditions/condition.js';
export type { LayerMode } from '../base/documents/layer-modes.js';
export type { MergeRules } from '../base/documents/merge-rules.js';
export type { ValueCopy } from '../base/documents/value-copy.js';
export { Code, QuorateError, type Reason } from '../base/errors.js';
export type { Log } from '../base/log.js';
export type { QuotaLimits, QuotaResource, QuotaScope } from '../base/quotas/quotas.js';
export type { OwnerUsage, UsageAmounts, UsageGroup, UsageMeasure } from '../base/quotas/usage.js';
export type { PolicyName } from '../base/registry/balancing-policy.js';
export type { RetryCode, VersionShare } from '../base/registry/traffic.js';
export type { WebhookFormat } from '../base/webhooks.js';
export type {
  CandidateChange,
  Change,
  ChangedDocument,
  ChangedField,
  Degradation,
} from '../wire/proto/plain-change.js';
export type {
  ComparedDocument,
  ComparedProperty,
  ComparedVersion,
  Comparison,
} from '../wire/proto/plain-comparison.js';
export type { Protection, ProtectionRow } from '../wire/proto/plain-protection.js';
export type {
  AnalysisSample,
  ConsumerCounts,
  Freeze,
  GroupSample,
  Judgement,
  PreviewedConsumer,
  Release,
  ReleasePolicy,
  ReleasePreview,
  ReleaseStep,
  Rollout,
  RolloutOptions,
  StepPreview,
  UnwatchedReaders,
} from '../wire/proto/plain-release.js';
export type { FoundDocument, FoundLine, SearchPage } from '../wire/proto/plain-search.js';
export type { LeftEntry, UndoPlan, UndoStep } from '../wire/proto/plain-undo.js';
export type {
  AuditClient,
  AuditEntry,
  AuditFinding,
  AuditList,
  AuditOptions,
  AuditQuery,
  AuditVerification,
} from './admin/audit.js';
export type { ChangePage, ChangeQuery, ChangesClient, Degradations } from './admin/changes.js';
export type {
  ClusterClient,
  ClusterMember,
  CompactOptions,
  MemberStatus,
  NewMember,
  StatusOptions,
} from './admin/cluster.js';
export type { Quota, QuotaChange, QuotaOwner, QuotasClient, UsageQuery, UsageReport } from './admin/quotas.js';
export type { Webhook, WebhookChange, WebhookOptions, WebhooksClient, WebhookTest } from './admin/webhooks.js';
export type {
  Allowed,
  AnonymousCaller,
  AuthClient,
  Caller,
  ExchangeOptions,
  NewRuleOptions,
  NewTokenOptions,
  NewUserOptions,
  RoleInfo,
  TokenInfo,
  UserInfo,
  UserOptions,
  WorkloadRule,
} from './auth/auth.js';
export type { Credentials } from './auth/credentials.js';
export type { GroupMapping, Issuer, IssuerOptions, IssuersClient, JwtTest } from './auth/issuers.js';
export type { RemainingItem, Remains, RemainsSubject } from './auth/remains.js';
export type { BalancerOptions } from './balancing/balancer.js';
export type { FetchOptions } from './balancing/fetch.js';
export type { Picked, PickOptions, RequestHeaders, ServicePickerOptions } from './balancing/service-picker.js';
export { ServicePicker } from './balancing/service-picker.js';
export type { BindingChange, BindingProblem, BindOptions, ConfigBinding } from './binding/binding.js';
export type { Difference } from './binding/difference.js';
export type { ConfigIssue } from './binding/document-tree.js';
export type { SchemaIssue, SchemaOutput, SchemaResult, StandardSchema } from './binding/standard-schema.js';
export { BulkWriter } from './bulk/bulk-writer.js';
export type {
  BulkAcknowledged,
  BulkConditionOptions,
  BulkFlushed,
  BulkOptions,
  BulkPublishOptions,
  BulkPutOptions,
  BulkRefusal,
} from './bulk/options.js';
export { connect } from './client.js';
export type { ConsumerState, Uptake, WaitOptions } from './config/adoption.js';
export type { CompareOptions, Copied, CopiedDocument, CopyOptions } from './config/compare.js';
export type {
  ConfigClient,
  ConfigPage,
  ConfigView,
  ConfigWatchOptions,
  GetOptions,
  HistoryOptions,
  ListOptions,
  ListPageOptions,
  NamespaceSummary,
  Published,
  Redacted,
  ReleaseOptions,
  RolledBack,
} from './config/config.js';
export type {
  ConditionalOptions,
  ContentTypeOptions,
  DocumentValue,
  InsistOptions,
  MutationOptions,
  PublishChange,
  PublishOptions,
  PutOptions,
} from './config/config-changes.js';
export type { ConfigSelection } from './config/config-watch.js';
export type { ForAllOption } from './config/consumer.js';
export { ConfigDocument, type DocumentName, type Layer } from './config/document.js';
export type { CloseOptions } from './config/exit.js';
export type { DocumentSource, LayerOptions, Merged, Origin, SourceOptions } from './config/layers.js';
export type { NamespaceSettings } from './config/namespace-settings.js';
export type { ListProposalsOptions, Proposal, ProposalClient, ProposeOptions } from './config/proposals.js';
export type { Purged, PurgeOptions } from './config/purge.js';
export type { PolicyClient } from './config/release-policies.js';
export type {
  BeginReleaseOptions,
  BegunRelease,
  CanaryOptions,
  ListReleasesOptions,
  MoveReleaseOptions,
  ReleaseClient,
  ReleaseMove,
  ReleaseRef,
} from './config/releases.js';
export type { NamespaceContents, RemovedAccess, RemoveNamespaceOptions } from './config/remove-namespace.js';
export type { RequestCounter } from './config/request-counter.js';
export type { ConfigSchema, PutSchemaOptions, SchemaClient, SchemaSummary } from './config/schemas.js';
export type { SearchOptions } from './config/search.js';
export type { MasterKeyStatus, SecretsClient, SecretsStatus } from './config/secrets.js';
export type { UndoChangeOptions, Undone, UndoOptions, UndoSelection } from './config/undo.js';
export type { TlsOptions } from './connection/tls.js';
export type { Lock, LockOptions } from './locks/lock.js';
export type { CallOptions, ConnectOptions, ConsumerOptions, Input, ReadOptions } from './options.js';
export { QuorateClient } from './quorate-client.js';
export type { Drained, DrainOptions } from './registry/drain.js';
export type {
  GrpcHealthCheck,
  GrpcHealthCheckWithOptions,
  HealthCheck,
  HttpHealthCheck,
  HttpHealthCheckWithOptions,
  ResolvedHealthCheck,
  TcpHealthCheck,
} from './registry/health-check.js';
export {
  type Health,
  type Instance,
  type InstanceData,
  type InstanceOrigin,
  type InstanceRef,
  type InstanceSelector,
  type InstanceStatus,
  isUsable,
  type ProtocolFields,
  type ServiceSummary,
  type StatusMark,
  type WeightOverride,
} from './registry/instance.js';
export type { InstanceName, WithServiceName } from './registry/names.js';
export { ownAddress } from './registry/own-address.js';
export type { Registration, RegistrationOptions, RegistrationState } from './registry/registration.js';
export type {
  DeregisterOptions,
  Granted,
  GrantOptions,
  ListInstancesOptions,
  PutServiceOptions,
  RegistryClient,
  RegistryView,
  RegistryViewOptions,
  RegistryWatchOptions,
  ServicePut,
  SetStatusOptions,
  SetWeightOptions,
  StatusSet,
} from './registry/registry.js';
export type { RegistrySelection } from './registry/registry-watch.js';
export type { ResolvedRouting, RetryPolicy, Routing } from './registry/routing.js';
export type { BalancingPolicy, GuardSettings, ServiceInfo, ServiceSettings } from './registry/service.js';
export type { ServiceSubscriber, ServiceSubscribers } from './registry/service-subscribers.js';
export type { InstanceOptions } from './service/placement.js';
export type { GrpcServer, ServeOptions } from './service/servers.js';
export type { Service, ServiceOptions } from './service/service.js';
export type { ReadyOptions } from './waiters.js';
export type {
  ConfigChangesEvent,
  ConfigEvent,
  ProgressEvent,
  RegistryChangesEvent,
  RegistryEvent,
  SnapshotEvent,
  WatchOptions,
} from './watch/events.js';
export type { LiveView, ViewChange, ViewOptions } from './watch/view.js';
export type { Watch } from './watch/watch.js';
