/** What commands work on. */

import type { ClusterTime, Index, Principal } from '../../base/ids.js';
import type { AuthTable } from './auth/table.js';
import type { Bounds } from './bounds.js';
import type { DocumentVersions } from './config/document-versions.js';
import type { ProposalTable } from './config/proposal-table.js';
import type { ReleaseTable } from './config/release-table.js';
import type { ConfigRules } from './config/rules.js';
import type { SecretView } from './config/secret-view.js';
import type { Compaction } from './kv/compaction.js';
import type { KeySpace } from './kv/key-space.js';
import type { LeaseTable } from './leases/leases.js';
import type { ServiceTable } from './registry/services.js';
import type { ZnodeTree } from './znodes/tree.js';

export interface Parts {
  readonly keys: KeySpace;
  readonly leases: LeaseTable;
  readonly znodes: ZnodeTree;
  readonly documents: DocumentVersions;
  readonly releases: ReleaseTable;
  readonly proposals: ProposalTable;
  readonly services: ServiceTable;
  readonly rules: ConfigRules;
  readonly secrets: SecretView;
  readonly compaction: Compaction;
  readonly auth: AuthTable;
  /** Of the cluster, as of the batch that is being applied (base/levels.ts), and the bounds that it brings. */
  level: number;
  readonly bounds: Bounds;
  /** Cluster clock of the batch that is being applied. */
  clock: ClusterTime;
  /** Wall-clock time of its leader, for people to read and for the end of tokens. */
  wallMs: number;
  /** Its index; and how many lease ids the machine has chosen in it so far. */
  batchIndex: Index;
  chosenIds: number;
  /** Who has asked for the command that is being applied. */
  principal: Principal;
}
