/**
 * Merges layered documents, including the dependents of changed layers, and validates the results against their
 * schemas.
 */

import { hash } from 'node:crypto';
import { present } from '../../base/assert.js';
import type { MergeRules } from '../../base/documents/merge-rules.js';
import { QuorateError } from '../../base/errors.js';
import type { Candidate, MergeResult, PreviousVersion } from '../../content/jobs.js';
import type { StateMachine } from '../../core/machine/state-machine.js';
import { type ConfigVersion, type DocumentName, fullName } from '../../core/model/config-keys.js';
import { need } from '../../core/model/grant.js';
import type { Layer } from '../../core/model/layers.js';
import { ContentJob, checkMayValidate, type Preparer } from './content-job.js';
import { LayerGraph } from './layer-graph.js';
import { checkSize, type RequestedChange, type RequestedContent } from './publish-request.js';

export interface Merged {
  readonly name: string;
  readonly removed: string[];
  readonly springDiffers: string[];
  readonly quotedKeys: string[];
}

export interface Checked {
  readonly changes: readonly RequestedChange[];
  /** Merge details, limited to the documents that the caller may read. */
  readonly merged: Merged[];
}

/** All state is read before the first `await`, and therefore at a single revision. */
export async function mergeAndCheck(
  call: Preparer,
  requested: readonly RequestedChange[],
  skipsSchemas = false,
): Promise<Checked> {
  const { machine } = call;
  for (const change of requested) checkPermissions(call, change);
  const graph = new LayerGraph(machine.rules, requested);
  const all = [...requested, ...graph.derived().map((name) => derivedChange(machine, name))];
  const plan = new Plan(call, graph, all);
  const candidates = [...plan.candidates.values()].map((each) =>
    skipsSchemas ? { ...each, schemas: undefined } : each,
  );
  if (!candidates.some(({ layers, schemas }) => layers ?? schemas)) return { changes: requested, merged: [] };
  const results = await plan.job.run('publication', candidates);
  const changes = all.map((change) => plan.finished(change, results.get(fullName(change))));
  checkSize(changes);
  const merged = [...results].map(([name, { removed, springDiffers, quotedKeys }]) => ({
    name,
    removed,
    springDiffers,
    quotedKeys,
  }));
  return { changes, merged: merged.filter(({ name }) => !plan.candidates.get(name)?.confidential) };
}

/**
 * Checks the permissions needed besides write. Adding a layer requires reading it, because the result reveals its
 * content.
 */
function checkPermissions(call: Preparer, change: RequestedChange): void {
  const { content } = change;
  const { rules } = call.machine;
  if (content === 'delete') return;
  if (rules.schemasOf(change).length > 0) checkMayValidate(call, change, content);
  const added = content.layers?.filter((layer) => !rules.buildsOn(change, layer)) ?? [];
  const denial = call.caller.denialOf(added.map(({ namespace, key }) => need.document('read', namespace, key)));
  if (denial) throw denial;
}

function derivedChange(machine: StateMachine, { namespace, key }: DocumentName): RequestedChange {
  const { contentType, sha256, source } = stored(machine, { namespace, key });
  const content = { value: Buffer.from(source?.own ?? ''), contentType, sha256, part: 'own', isStored: true } as const;
  return { namespace, key, content, ifVersion: undefined, derived: true };
}

function stored(machine: StateMachine, { namespace, key }: DocumentName): ConfigVersion {
  const found = machine.config(namespace, key);
  if (!found)
    throw new QuorateError('CONFIG_NOT_FOUND', `layer ${namespace}/${key} not found`, {
      namespace,
      key,
    });
  return found;
}

function previousOf(machine: StateMachine, { namespace, key }: DocumentName): PreviousVersion | undefined {
  const found = machine.config(namespace, key);
  if (!found) return undefined;
  const { value, contentType, source } = found;
  return { value: new Uint8Array(value), contentType, layers: source?.layers.map(fullName) ?? [] };
}

/** Returns the merge rules to use, or undefined for the default, `patch`. */
function rulesOf(
  machine: StateMachine,
  { namespace, key }: DocumentName,
  content: RequestedContent,
): MergeRules | undefined {
  const { merge } = machine.config(namespace, key)?.source ?? machine.rules.settingsOf(namespace);
  return (content.merge ?? merge) === 'spring' ? 'spring' : undefined;
}

/** Builds the worker job for a set of changes. */
class Plan {
  readonly job: ContentJob;
  /** In dependency order: each document comes after its layers. */
  readonly candidates = new Map<string, Candidate>();
  private readonly machine: StateMachine;
  /** The version number that each document in the job will have once the changes are published. */
  private readonly versions = new Map<string, number>();
  private readonly layers = new Map<string, Layer[]>();

  constructor(call: Preparer, graph: LayerGraph, changes: readonly RequestedChange[]) {
    this.job = new ContentJob(call);
    this.machine = call.machine;
    for (const change of changes.toSorted((a, b) => graph.depthOf(a) - graph.depthOf(b)))
      if (change.content !== 'delete') this.addChange(change, change.content, graph.layersOf(change));
  }

  finished(change: RequestedChange, result: MergeResult | undefined): RequestedChange {
    if (!result) return change;
    const { value, own } = result;
    const { contentType, merge } = present(this.candidates.get(fullName(change)), 'every result has a candidate');
    const source = { layers: this.layers.get(fullName(change)) ?? [], own, merge };
    return { ...change, content: { value, contentType, sha256: hash('sha256', value), source } };
  }

  private addChange(change: DocumentName, content: RequestedContent, layers: readonly DocumentName[]): void {
    const { machine, job } = this;
    const { namespace, key } = change;
    const name = fullName(change);
    const isLayered = layers.length > 0;
    if (isLayered) job.resultBytes += machine.config(namespace, key)?.value.length ?? 0;
    this.layers.set(
      name,
      layers.map((layer) => this.addLayer(layer)),
    );
    this.versions.set(name, machine.documents.nextVersion(namespace, key));
    this.candidates.set(name, {
      ...job.document(change, content),
      // Own values without a content type keep the merged document's current format.
      contentType: content.contentType || (isLayered ? (machine.config(namespace, key)?.contentType ?? '') : ''),
      layers: isLayered ? layers.map(fullName) : undefined,
      merge: isLayered ? rulesOf(machine, change, content) : undefined,
      schemas: job.schemasOf(change),
      isStored: content.isStored,
      previous: isLayered || machine.rules.mergedAt(change) > 0 ? previousOf(machine, change) : undefined,
    });
  }

  private addLayer({ namespace, key }: DocumentName): Layer {
    const name = fullName({ namespace, key });
    const version = this.versions.get(name);
    if (version !== undefined) return { namespace, key, version };
    const found = stored(this.machine, { namespace, key });
    this.candidates.set(name, this.job.document(found, found));
    this.versions.set(name, found.version);
    return { namespace, key, version: found.version };
  }
}
