/** Compares two namespaces, and copies documents from one to the other. */
import type { LayerMode } from '../../base/documents/layer-modes.js';
import { type CopyResponse, compareService } from '../../wire/proto/gen/quorate.js';
import { type Comparison, plainComparison } from '../../wire/proto/plain-comparison.js';
import { plainRelease, type Release } from '../../wire/proto/plain-release.js';
import { list } from '../checks.js';
import type { Connection } from '../connection/connection.js';
import { readMessage } from '../connection/read.js';
import type { ReadOptions } from '../options.js';
import { adoptionOf, type Uptake, type WaitOptions, waitingCall } from './adoption.js';
import { type InsistOptions, type MutationOptions, mutationFields } from './config-changes.js';
import { type Merged, mergedOf } from './layers.js';
import { type Proposal, type ProposeOptions, proposalOf, timeText } from './proposals.js';
import { type CanaryOptions, checkedRollout } from './releases.js';
import { scanning } from './search.js';

/** Options for `config.compare`. */
export interface CompareOptions extends ReadOptions {
  /** Compares only these documents: keys, or prefixes followed by `*`. */
  readonly patterns?: readonly string[] | undefined;
  /** The layer mode of the intended copy. It affects only `upToDate` and `obstacle`. */
  readonly layers?: LayerMode | undefined;
}

/** A document for `config.copy`. */
export interface CopiedDocument {
  readonly key: string;
  /** Fails with VERSION_MISMATCH unless the source document has this version. */
  readonly sourceVersion?: number | undefined;
  /** Fails with VERSION_MISMATCH unless the target document has this version. 0 means that it must not exist. */
  readonly targetVersion?: number | undefined;
  /** Deletes the target document. The source document must not exist. */
  readonly delete?: boolean | undefined;
}

/** Options for `config.copy`. */
export interface CopyOptions extends MutationOptions, InsistOptions, WaitOptions {
  /**
   * How layered documents are copied. With `keep`, the default, an existing document keeps its layers. With `copy`, it
   * gets those of the source. With `flatten`, it gets the merged value and no layers.
   */
  readonly layers?: LayerMode | undefined;
  /** Starts a canary release instead of publishing to all consumers at once. */
  readonly rollout?: CanaryOptions | undefined;
  /** Submits the copy as a proposal. `{}` asks for the approvals that the target requires, and for at least one. */
  readonly proposal?: Pick<ProposeOptions, 'at' | 'until' | 'approvals' | 'override'> | undefined;
  /** Throws the error that the copy would cause now, without writing anything. */
  readonly dryRun?: boolean | undefined;
}

/** The result of `config.copy`. */
export interface Copied {
  readonly revision: number;
  /** The new version of each document. Empty for a dry run, and for a proposal that is waiting. */
  readonly versions: readonly number[];
  /** The layered documents that the copy merges, if any. */
  readonly merged?: readonly Merged[];
  readonly release?: Release;
  readonly proposal?: Proposal;
  /** Adoption by consumers. Set only if `waitMs` was given. */
  readonly uptake?: Uptake;
}

export async function compare(
  connection: Connection,
  source: string,
  target: string,
  options: CompareOptions = {},
): Promise<Comparison> {
  const { layers } = options;
  const patterns = options.patterns && [...list(options.patterns, 'patterns')];
  // On the wire, an empty list selects every document.
  if (patterns?.length === 0) throw new TypeError('patterns must not be empty');
  const request = { source, target, patterns, layers, pageSize: 1_000, read: readMessage(options) };
  const procedure = scanning(connection, { method: compareService.compare, convert: plainComparison });
  const pages: Comparison[] = [];
  for (let pageToken: string | undefined; ; ) {
    const page = await connection.unary(procedure, { ...request, pageToken }, options);
    pages.push(page);
    pageToken = page.nextPageToken;
    if (pageToken === undefined)
      return {
        revision: page.revision,
        documents: pages.flatMap(({ documents }) => documents),
        identical: pages.reduce((sum, { identical }) => sum + identical, 0),
        restricted: pages.some(({ restricted }) => restricted),
      };
  }
}

export async function copy(
  connection: Connection,
  source: string,
  target: string,
  documents: readonly (string | CopiedDocument)[],
  options: CopyOptions = {},
): Promise<Copied> {
  const { layers, rollout, proposal, dryRun } = options;
  const request = {
    source,
    target,
    documents: list(documents, 'documents').map((each) => (typeof each === 'string' ? { key: each } : each)),
    layers,
    rollout: rollout && checkedRollout(rollout),
    proposal: proposal && { ...proposal, at: timeText(proposal.at, 'at'), until: timeText(proposal.until, 'until') },
    dryRun,
    ...mutationFields(connection, options),
  };
  return waitingCall(connection, { method: compareService.copy, convert: copiedOf, writes: !dryRun }, request, options);
}

function copiedOf({ header, versions, merged, release, proposal, uptake }: CopyResponse): Copied {
  return {
    revision: header?.revision ?? 0,
    versions,
    ...mergedOf(merged),
    ...(release && { release: plainRelease(release) }),
    ...(proposal && { proposal: proposalOf(proposal) }),
    ...(uptake && { uptake: adoptionOf(uptake) }),
  };
}
