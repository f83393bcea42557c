/**
 * The read-only views of the state machine's tables, which are all that code outside it gets. Each lists what it allows,
 * so a table's new member is private until it is added here. Add only members that change no state.
 * `ChangeLogView` is in change-log.ts, which depends on this file.
 */

import type { Key } from '../../base/ids.js';
import type { EndedSessions } from './auth/ended-sessions.js';
import type { RevokedTokens } from './auth/revoked-tokens.js';
import type { AuthTable } from './auth/table.js';
import type { ContentTypes } from './config/content-types.js';
import type { DocumentVersions } from './config/document-versions.js';
import type { ProposalTable } from './config/proposal-table.js';
import type { ConfigRules } from './config/rules.js';
import type { SecretTable } from './config/secret-table.js';
import type { Graveyard } from './kv/graveyard.js';
import type { Lease } from './leases/leases.js';
import type { HistoryFloors } from './quotas/history-floors.js';
import type { StorageUsageView } from './quotas/storage-usage.js';
import type { QuotaTable } from './quotas/table.js';
import type { UsageTable } from './quotas/usage-table.js';
import type { ServiceState } from './registry/services.js';
import type { ReleaseTable } from './releases/table.js';
import type { WebhookTable } from './webhooks/table.js';
import type { ChildIndex } from './znodes/children.js';
import type { LinkIndex } from './znodes/discovery/links.js';
import type { ZnodeRecords } from './znodes/records.js';
import type { ZnodeTree } from './znodes/tree.js';

type View<Table, Allowed extends keyof Table> = Readonly<Pick<Table, Allowed>>;

type RecordsView<Name extends 'users' | 'roles' | 'tokens' | 'issuers' | 'auditHeads'> = View<
  AuthTable[Name],
  'size' | 'get' | 'all'
>;

export interface AuthView
  extends View<
    AuthTable,
    | 'enabled'
    | 'isUnused'
    | 'revision'
    | 'signingKey'
    | 'keyRotatedAt'
    | 'holderOf'
    | 'permissionsOf'
    | 'trust'
    | 'dnsPermissions'
    | 'grantsOf'
  > {
  readonly users: RecordsView<'users'>;
  readonly roles: RecordsView<'roles'>;
  readonly tokens: RecordsView<'tokens'>;
  readonly issuers: RecordsView<'issuers'>;
  readonly auditHeads: RecordsView<'auditHeads'>;
  readonly endedSessions: View<EndedSessions, 'size' | 'has'>;
  readonly revokedTokens: View<RevokedTokens, 'find'>;
}

export type ContentTypesView = View<ContentTypes, 'of'>;

export type DocumentsView = View<
  DocumentVersions,
  | 'lastVersion'
  | 'nextVersion'
  | 'tagOf'
  | 'versionOfTag'
  | 'highestVersion'
  | 'stableVersion'
  | 'formerVersion'
  | 'currentVersion'
  | 'keptVersions'
  | 'unstableVersions'
  | 'names'
  | 'versionAt'
  | 'wasCreatedBy'
  | 'mayHaveLayers'
  | 'revisionOf'
>;

export type FloorsView = View<HistoryFloors, 'get' | 'all'>;

export type GraveyardView = View<Graveyard, 'horizon' | 'lastDeletionIn' | 'lastRelease'>;

export interface LeaseView
  extends View<Lease, 'id' | 'ttlMs' | 'deadline' | 'session' | 'owner' | 'creator' | 'ofMachine'> {
  readonly keys: ReadonlySet<Key>;
}

export type ProposalsView = View<
  ProposalTable,
  | 'remergesLayers'
  | 'get'
  | 'isOpen'
  | 'changedAt'
  | 'heads'
  | 'openHeads'
  | 'hasTimed'
  | 'dueAt'
  | 'proposed'
  | 'pending'
  | 'activeTemporary'
  | 'temporaryOrigin'
  | 'pendingKeys'
  | 'findConflict'
>;

export type QuotasView = View<
  QuotaTable,
  | 'size'
  | 'limitsStorage'
  | 'accountsOf'
  | 'get'
  | 'all'
  | 'userOf'
  | 'isExempt'
  | 'ofCaller'
  | 'usageOfUser'
  | 'usageOfStorage'
  | 'storageAccounts'
>;

export type ReleasesView = View<
  ReleaseTable,
  | 'isUnused'
  | 'hasTimed'
  | 'openCount'
  | 'open'
  | 'openAt'
  | 'get'
  | 'idsBefore'
  | 'idsOf'
  | 'analysisResultOf'
  | 'rejectedVersions'
  | 'openReleaseOf'
  | 'ofVersion'
  | 'canaryState'
>;

export type RulesView = View<
  ConfigRules,
  | 'isEmpty'
  | 'settingsOf'
  | 'policyOf'
  | 'policyOfRelease'
  | 'freezeOf'
  | 'configuredNamespaces'
  | 'protectedSince'
  | 'schemasIn'
  | 'schemasOf'
  | 'layersOf'
  | 'layeredDocuments'
  | 'buildsOn'
  | 'dependentsOf'
  | 'checkedSince'
  | 'mergedAt'
>;

export type SecretsView = View<
  SecretTable,
  | 'master'
  | 'masterRevision'
  | 'dataKey'
  | 'dataKeyAt'
  | 'usedSince'
  | 'newestDataKey'
  | 'dataKeys'
  | 'areUsedIn'
  | 'has'
>;

export type ServiceView = View<
  ServiceState,
  'listed' | 'local' | 'isCoveredRemotely' | 'suspects' | 'ended' | 'settings'
>;

export interface UsageView extends View<UsageTable, 'pathBytes' | 'totalBytes'> {
  readonly namespaces: ReadonlyMap<string, StorageUsageView>;
  readonly segments: { readonly listed: ReadonlyMap<Key, StorageUsageView>; readonly other: StorageUsageView };
}

export type WebhooksView = View<WebhookTable, 'all' | 'get' | 'backlogOf' | 'wantsAlarms' | 'activeAlarms'>;

export interface ZnodesView extends View<ZnodeTree, 'isActive' | 'memoryBytes' | 'get' | 'read' | 'dataOf'> {
  readonly children: View<ChildIndex, 'size' | 'of'>;
  readonly records: View<ZnodeRecords, 'size' | 'restricted' | 'get' | 'paths' | 'hasAclId'> & {
    readonly links: View<LinkIndex, 'isEmpty' | 'hidden'>;
  };
}
