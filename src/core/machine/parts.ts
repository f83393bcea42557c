/** The components of the state machine, and the context of the entry being applied. Passed to every command. */

import type { ClusterTime, Index } from '../../base/ids.js';
import type { AuthTable } from './auth/table.js';
import type { Bounds } from './bounds.js';
import type { ContentTypes } from './config/content-types.js';
import type { DocumentVersions } from './config/document-versions.js';
import type { ProposalTable } from './config/proposal-table.js';
import type { ConfigRules } from './config/rules.js';
import type { SecretTable } from './config/secret-table.js';
import type { EntryState } from './entry-state.js';
import type { EraTable } from './era.js';
import type { Compaction } from './kv/compaction.js';
import type { KeySpace } from './kv/key-space.js';
import type { LeaseTable } from './leases/leases.js';
import type { ResumptionTable } from './leases/resumption.js';
import type { RemovedVersions } from './namespaces/removed-versions.js';
import type { QuotaTable } from './quotas/table.js';
import type { InstanceStates } from './registry/instance-states.js';
import type { ServiceTable } from './registry/services.js';
import type { ReleaseTable } from './releases/table.js';
import type { WebhookTable } from './webhooks/table.js';
import type { DiscoveryView } from './znodes/discovery/types.js';
import type { ZnodeTree } from './znodes/tree.js';

export interface Parts extends EntryState {
  readonly keys: KeySpace;
  readonly leases: LeaseTable;
  readonly znodes: ZnodeTree;
  readonly discovery: DiscoveryView;
  readonly documents: DocumentVersions;
  readonly contentTypes: ContentTypes;
  readonly removedVersions: RemovedVersions;
  readonly releases: ReleaseTable;
  readonly proposals: ProposalTable;
  readonly services: ServiceTable;
  readonly instances: InstanceStates;
  readonly rules: ConfigRules;
  readonly secrets: SecretTable;
  readonly compaction: Compaction;
  readonly auth: AuthTable;
  readonly quotas: QuotaTable;
  readonly webhooks: WebhookTable;
  readonly resumption: ResumptionTable;
  readonly era: EraTable;
  /** The cluster's feature level as of the current batch (base/levels.ts), and the limits for that level. */
  level: number;
  readonly bounds: Bounds;
  /** The cluster clock as of the current batch. */
  clock: ClusterTime;
  /** The leader's wall-clock time for the current batch. See Batch.wallMs. */
  wallMs: number;
  /** The log index of the current batch. */
  batchIndex: Index;
}
