/** Describes what an undo does to each document and release, and where the result differs from the earlier state. */

import { type DocumentName, fullName } from '../../core/model/config-keys.js';
import { need } from '../../core/model/grant.js';
import type { Access } from '../call/access.js';
import type { Group } from './groups.js';
import type { Merges } from './merges.js';
import { requiring, type Step, withOwner } from './plan.js';
import type { RecentRollbacks } from './recent-rollbacks.js';
import type { Abort, Target, Targets } from './targets.js';

export class DocumentSteps {
  /** The documents that get a new version. */
  private readonly changed: ReadonlySet<string>;
  private readonly dependents: readonly DocumentName[];
  private readonly rejections = new Map<Target | Abort, string>();

  constructor(
    private readonly call: Access,
    private readonly accepted: readonly Group[],
    rejected: ReadonlyMap<Group, string>,
    private readonly verb: 'write' | 'override',
    private readonly recent: RecentRollbacks,
    private readonly merges: Merges,
  ) {
    this.dependents = accepted.flatMap(({ dependents }) => dependents);
    this.changed = new Set([...accepted.flatMap(({ documents }) => documents), ...this.dependents].map(fullName));
    for (const [{ documents, aborts }, rejection] of rejected)
      for (const each of [...documents, ...aborts]) this.rejections.set(each, rejection);
  }

  of({ documents, aborts }: Targets): Step[] {
    const selected = new Set(documents.map(fullName));
    const others = this.dependents.filter((each) => !selected.has(fullName(each)) && this.mayRead(each));
    return [
      ...aborts.map((each) => this.ofAbort(each)),
      ...documents.map((each) => (each.action === 'merge' ? this.ofLayered(each) : this.ofDocument(each))),
      ...others.map((each) => this.ofDependent(each)),
    ];
  }

  *warnings(): Generator<string> {
    if (!this.dependents.every((each) => this.mayRead(each)))
      yield 'documents that you may not read use these layers, and change too';
    const { proposals } = this.call.machine;
    const namespace = this.accepted.find(({ documents }) => documents.length > 0)?.documents[0]?.namespace;
    for (const { id, isOpen } of namespace ? proposals.heads(namespace) : []) {
      const proposal = isOpen ? proposals.get(id) : undefined;
      if (!proposal?.changes.some((each) => !each.derived && this.changed.has(fullName(each)) && this.mayRead(each)))
        continue;
      if (proposal.state === 'WAITING') yield `proposal ${id} changes one of these documents, and becomes outdated`;
      if (proposal.state === 'TEMPORARY')
        yield `temporary proposal ${id} changed one of these documents, and will no longer be reverted`;
    }
  }

  private ofDocument(target: Target): Step {
    const { namespace, key, action, from, restores, changedSince } = target;
    const hasContent = action === 'restore' || action === 'recreate';
    const differing = hasContent ? this.differingLayer(target) : undefined;
    const step: Step = {
      kind: 'document',
      namespace,
      name: key,
      action,
      fromVersion: from || undefined,
      toVersion: hasContent ? restores : undefined,
      summary: summaryOf(target),
      blocked: target.blocked ?? this.rejections.get(target),
      changedSince,
      recentRollback: this.recent.describe(target),
      warnings: differing ? [`${differing}, so the result can differ from version ${restores}`] : [],
      ...this.merges.of(target),
    };
    if (action === 'none') return step;
    const owned = withOwner(this.call, { kind: 'document', name: fullName(target) }, step);
    return requiring(this.call, need.document(this.verb, namespace, key), owned);
  }

  /** Only the document's layers have changed, so it returns to its earlier value only if they do. */
  private ofLayered(target: Target): Step {
    const differing = this.differingLayer(target);
    const step = { ...this.ofDependent(target), toVersion: target.restores };
    if (this.changed.has(fullName(target)))
      return {
        ...step,
        warnings: differing ? [`${differing}, so the result can differ from version ${target.restores}`] : [],
      };
    const blocked = `only its layers have changed, and ${differing ?? 'they are not rolled back'}`;
    return { ...step, action: 'none', summary: 'unchanged', blocked };
  }

  private ofDependent({ namespace, key }: DocumentName): Step {
    const fromVersion = this.call.machine.documents.currentVersion(namespace, key);
    return {
      kind: 'document',
      namespace,
      name: key,
      action: 'merge',
      fromVersion,
      summary: 'follow its layers',
      warnings: [],
      ...this.merges.of({ namespace, key }),
    };
  }

  private ofAbort(abort: Abort): Step {
    const { release, key, changedSince } = abort;
    const { namespace, id, versions } = release;
    const step: Step = {
      kind: 'release',
      namespace,
      name: key,
      release: id,
      action: 'abort',
      summary: `abort release ${id}${versions.length > 1 ? `, with all its ${versions.length} documents` : ''}`,
      blocked: this.rejections.get(abort),
      changedSince,
      warnings: [],
    };
    const owned = withOwner(this.call, { kind: 'document', name: `${namespace}/${key}` }, step);
    return requiring(this.call, need.document(this.verb, namespace, key), owned);
  }

  /** Names a layer that keeps other content than the target was merged from. */
  private differingLayer({ layers }: Target): string | undefined {
    const { machine } = this.call;
    const found = layers.find(
      ({ namespace, key, version }) =>
        !this.changed.has(`${namespace}/${key}`) &&
        machine.config(namespace, key)?.sha256 !== machine.configVersion(namespace, key, version)?.sha256,
    );
    return found && `its layer ${fullName(found)} is not rolled back`;
  }

  private mayRead({ namespace, key }: DocumentName): boolean {
    return this.call.permissions.allows(need.document('read', namespace, key));
  }
}

function summaryOf({ action, restores }: Target): string {
  if (action === 'none') return 'unchanged';
  if (action === 'delete') return 'delete it, because it did not exist then';
  return action === 'recreate' ? `recreate it from version ${restores}` : `restore version ${restores}`;
}
