import type { Freeze } from '../../../client/index.js';
import type { OutcomeCache } from '../../../content/outcome-cache.js';
import type { Cluster, DirectoryState } from '../cluster.js';
import type { Directory } from '../directory.js';
import type { Problems } from '../problems.js';
import type { Outcome } from '../resource-kind.js';
import type { DesiredDocument } from './compare.js';
import type { DocumentGraph } from './graph.js';
import type { Results } from './results.js';
import type { StoredDocuments } from './stored.js';

/** How documents and other resources are written. */
export interface WriteOptions {
  readonly replace?: boolean | undefined;
  readonly tolerate?: string[] | undefined;
  readonly again?: boolean | undefined;
  readonly force?: boolean | undefined;
  readonly override?: string | undefined;
  readonly overwrite?: boolean | undefined;
  readonly keepTemporary?: boolean | undefined;
  /** The file of the saved plan that is being applied. */
  readonly plan?: string | undefined;
  readonly author?: string | undefined;
  readonly comment?: string | undefined;
  readonly commit?: string | undefined;
  /** Requires permission to make the changes. Otherwise the checks that need it are skipped, with a warning. */
  readonly applies?: boolean;
}

export interface PlanContext {
  readonly cluster: Cluster;
  readonly directory: Directory;
  readonly state: DirectoryState;
  readonly freezes: readonly Freeze[];
  readonly problems: Problems;
  readonly warnings: string[];
  /** The changes to the other resources. */
  readonly outcome: Outcome;
  readonly options: WriteOptions;
  /** Shared by the plans of one apply. Each plan still reads the cluster again. */
  readonly cache?: OutcomeCache | undefined;
}

export interface DocumentContext extends PlanContext {
  readonly stored: StoredDocuments;
  readonly desired: ReadonlyMap<string, DesiredDocument>;
  /** The documents that the directory owns but no longer declares. */
  readonly undeclared: ReadonlySet<string>;
  readonly graph: DocumentGraph;
  readonly results: Results;
}
