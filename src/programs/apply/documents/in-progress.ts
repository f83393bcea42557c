/**
 * Finds the releases and proposals that will change a directory's documents. One that holds the wanted content is left
 * to finish. Any other would undo the apply later, even if the stable versions match the directory now.
 */

import { concurrently } from '../../../base/async/concurrently.js';
import type { Proposal, Release } from '../../../client/index.js';
import { CommandExit } from '../../../terminal/exit-codes.js';
import { type Change, fingerprintOf, type Pending, type PlannedStep } from '../change.js';
import type { Cluster } from '../cluster.js';
import { namespaceOf } from '../kinds/names.js';
import { differencesOf } from './compare.js';
import type { DocumentContext } from './context.js';
import { layersOf } from './stored.js';

export interface InProgress {
  /** Maps each document whose wanted content has been submitted to its release or proposal. */
  readonly pending: Map<string, Pending>;
  readonly superseded: { readonly pending: Pending; readonly change: Change; readonly step: PlannedStep }[];
}

/** The comment also tells a later run which releases and proposals this directory has started. */
export function commentOf(directory: string, comment: string | undefined): string {
  return `quorate apply ${directory}${comment ? `: ${comment}` : ''}`;
}

/** A release that a proposal starts has the proposal's ID and approvers before the comment. */
export function isFrom(directory: string, { comment }: { readonly comment: string }): boolean {
  return `: ${comment}: `.includes(`: ${commentOf(directory, undefined)}: `);
}

interface Open {
  readonly proposals: Proposal[];
  readonly releases: Release[];
}

/** Proposals are listed before releases, because an approval turns one into the other. */
export async function listOpen({ client: { config } }: Cluster, documents: readonly string[]): Promise<Open> {
  const open: Open = { proposals: [], releases: [] };
  await concurrently(new Set(documents.map(namespaceOf)), async (namespace) => {
    for await (const proposal of config.proposals.list({ namespace })) open.proposals.push(proposal);
    for await (const release of config.releases.list(namespace, { open: true })) open.releases.push(release);
  });
  return open;
}

export async function findInProgress(context: DocumentContext, { proposals, releases }: Open): Promise<InProgress> {
  const found: InProgress = { pending: new Map(), superseded: [] };
  const byId = (a: Pick<Pending, 'id'>, b: Pick<Pending, 'id'>) => a.id - b.id;
  for (const proposal of proposals.toSorted(byId)) await addProposal(context, proposal, found);
  for (const release of releases.toSorted(byId)) await addRelease(context, release, found);
  return found;
}

async function addRelease(context: DocumentContext, release: Release, found: InProgress): Promise<void> {
  const { cluster, directory, desired, undeclared, graph, problems, options } = context;
  const { namespace, id } = release;
  const isOwn = isFrom(directory.name, release);
  const versions = release.versions
    .map(({ key, version }) => ({ name: `${namespace}/${key}`, version }))
    .filter(({ name }) => desired.has(name) || graph.changes.has(name) || (isOwn && undeclared.has(name)));
  if (versions.length === 0) return;
  const matches = await Promise.all(versions.map(({ name, version }) => isWanted(context, name, version)));
  const [other] = versions.filter((_, at) => !matches[at]);
  const pending = { kind: 'release', namespace, id } as const;
  if (!other) for (const { name } of versions) found.pending.set(name, pending);
  else if (isOwn || options.replace) {
    const { author } = options;
    const abort = () => cluster.client.config.releases.abort(release, { author, comment: supersededBy(context) });
    found.superseded.push(supersede(pending, `its version of ${other.name} is not the directory's`, abort));
  } else
    problems.add(
      directory.locationOf({ kind: 'document', name: other.name }),
      `release ${id} is rolling out other content for ${other.name}: wait until it ends, or abort it with --replace`,
      CommandExit.PRECONDITION,
    );
}

async function isWanted({ cluster, stored, desired, graph }: DocumentContext, name: string, version: number) {
  const [released] = await cluster.client.config.history(name, {
    beforeVersion: version + 1,
    limit: 1,
    withoutValues: true,
  });
  const wanted = desired.get(name);
  if (!released || released.deleted) return !wanted;
  if (wanted) return (await differencesOf(stored, released, wanted)).length === 0;
  // The directory has dropped the document, but it is still merged again when one of its layers is released.
  const stable = graph.changes.has(name) ? undefined : await stored.head(name);
  if (!stable?.layers || !released.layers) return false;
  return (await stored.source(stable)).own === (await stored.source(released)).own;
}

async function addProposal(context: DocumentContext, listed: Proposal, found: InProgress): Promise<void> {
  const { cluster, directory, desired, undeclared, warnings, options } = context;
  const { proposals } = cluster.client.config;
  const { namespace, id, state } = listed;
  const names = listed.changes.filter(({ derived }) => !derived).map(({ key }) => `${namespace}/${key}`);
  const managed = names.find((name) => desired.has(name) || undeclared.has(name));
  if (managed === undefined) return;
  if (!isFrom(directory.name, listed) || state === 'TEMPORARY') {
    if (state !== 'OUTDATED') warnings.push(`proposal ${id} (${state.toLowerCase()}) may change ${managed} later`);
    return;
  }
  const pending = { kind: 'proposal', namespace, id } as const;
  const proposal = await proposals.get(id, { reveal: !directory.skipsSecrets });
  // If it has ended since it was listed, an apply finds out how when it follows it.
  const hasEnded = proposal.state !== state;
  if (hasEnded || (state === 'WAITING' && !options.override && (await isProposed(context, proposal))))
    for (const name of names) found.pending.set(name, pending);
  else {
    const withdraw = () => proposals.withdraw(id, { author: options.author, comment: supersededBy(context) });
    found.superseded.push(supersede(pending, `it is no longer the directory's change to ${managed}`, withdraw));
  }
}

/** A proposal does not show its own values, so layered documents are compared by their merged values. */
async function isProposed({ graph, results, undeclared }: DocumentContext, { changes }: Proposal): Promise<boolean> {
  for (const { namespace, key, deleted, document } of changes.filter(({ derived }) => !derived)) {
    const name = `${namespace}/${key}`;
    if (deleted && undeclared.has(name)) continue;
    const [desired, result] = [graph.changes.get(name)?.desired, graph.changes.has(name) && (await results.of(name))];
    if (!desired || !result || !document || deleted) return false;
    const isSame =
      document.contentType === desired.contentType &&
      Boolean(document.secret) === desired.secret &&
      layersOf(document).join() === desired.layers.join() &&
      (!result.isKnown || Buffer.compare(document.value, result.value) === 0);
    if (!isSame) return false;
  }
  return true;
}

/** Returns true if an apply has aborted the release. */
export function isSuperseded({ why }: Release): boolean {
  return /\bsuperseded by (?:commit |a later apply)/.test(why);
}

function supersededBy({ options: { commit } }: DocumentContext): string {
  return commit ? `superseded by commit ${commit}` : 'superseded by a later apply';
}

function supersede(pending: Pending, note: string, end: () => Promise<unknown>): InProgress['superseded'][number] {
  const { kind, id } = pending;
  const action = kind === 'release' ? 'abort' : 'withdraw';
  return {
    pending,
    change: { kind, name: String(id), action, notes: [note], diff: [], fingerprint: fingerprintOf(kind, id) },
    step: { phase: 'prepare', subject: `${action} ${kind} ${id}`, run: () => end().then(() => undefined) },
  };
}
