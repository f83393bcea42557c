/** Compares a directory with a cluster, and validates everything that applying it would do. Writes nothing. */

import { concurrently } from '../../base/async/concurrently.js';
import { QuorateError } from '../../base/errors.js';
import type { OutcomeCache } from '../../content/outcome-cache.js';
import { type AppliedCommit, permissionFor, type ResourceRef } from '../../core/model/ownership.js';
import { CommandExit } from '../../terminal/exit-codes.js';
import { counted } from '../../terminal/output/table.js';
import { clusterIdentity, type Session } from '../../terminal/session.js';
import { checkAccess } from './access.js';
import { type Change, idOf, type Pending, type PlannedStep } from './change.js';
import type { Checkout } from './checkout.js';
import { Cluster } from './cluster.js';
import type { Directory } from './directory.js';
import type { PlanContext, WriteOptions } from './documents/context.js';
import { commentOf } from './documents/in-progress.js';
import { type DocumentPlan, planDocuments } from './documents/plan-documents.js';
import { reportFreezes } from './freezes.js';
import { resourceKinds } from './kinds/all.js';
import { namespaceOf } from './kinds/names.js';
import { type OwnershipOptions, ownershipOf, pruningMistake } from './ownership.js';
import { Problems } from './problems.js';
import { describeChange, ResourceChanges } from './resource-changes.js';
import { withDrift } from './resource-drift.js';
import { phases } from './resource-kind.js';

export interface PlanOptions extends OwnershipOptions, WriteOptions {
  readonly checkout: Checkout;
  /** Rejects a checkout that lacks the commit that the directory was last applied from. */
  readonly requiresLastCommit?: boolean;
}

export interface Plan {
  readonly directory: string;
  readonly cluster: Awaited<ReturnType<typeof clusterIdentity>>;
  /** The newest commit that the directory has been applied from. */
  readonly lastCommit: AppliedCommit | undefined;
  /** Set if the plan keeps or overwrites the edits that others have made up to this revision. */
  readonly settles: number | undefined;
  readonly changes: readonly Change[];
  /** In order. Pending and deferred changes have none. */
  readonly steps: readonly PlannedStep[];
  /** The releases and proposals that hold changes of the directory. */
  readonly pending: readonly Pending[];
  readonly claims: readonly ResourceRef[];
  /** The resources other than documents whose state must be recorded after the steps. */
  readonly unrecorded: readonly ResourceRef[];
  /** The claims of resources that exist already. */
  readonly adopted: readonly ResourceRef[];
  /** Resources that the directory stops owning, because they are gone or `--disown` was given. */
  readonly disowns: readonly ResourceRef[];
  /** Resources that the directory owns but no longer declares, and that are not pruned. */
  readonly kept: readonly ResourceRef[];
  /** The principals that lose access, each with the access lost. */
  readonly losses: readonly string[];
  readonly warnings: readonly string[];
}

type Checked = PlannedStep & { readonly resources: readonly ResourceRef[] };

/** The work that a plan takes over from its apply. */
interface Shared {
  readonly cache?: OutcomeCache;
  /** It must have read nothing before the apply's last change to a resource. */
  readonly cluster?: Cluster | undefined;
}

/** @throws InvalidDirectory */
export async function makePlan(
  session: Session,
  directory: Directory,
  options: PlanOptions,
  { cache, cluster: known }: Shared = {},
): Promise<Plan> {
  const [cluster, identity] = await Promise.all([known ?? Cluster.of(session), clusterIdentity(session.client)]);
  const { checkout, takeOver, requiresLastCommit } = options;
  const readState = async () => {
    const found = await cluster.directory(directory.name);
    if (!takeOver) await checkout.checkSameSource(found.commit);
    if (requiresLastCommit) await checkout.checkContains(found.commit);
    return found;
  };
  // This comes first, because an old commit may no longer be valid, which would hide the real cause.
  const checkedState = requiresLastCommit ? await readState() : undefined;
  const problems = new Problems();
  const expected = directory.manifest.cluster;
  if (expected && expected.name !== identity.name)
    problems.add(
      expected.location,
      `this is cluster ${identity.name || identity.id}, not ${expected.name}`,
      CommandExit.PRECONDITION,
    );
  requireAll({ cluster, directory, problems }, 'read', directory.resources());
  problems.throwIfAny();

  const state = checkedState ?? (await readState());
  const ownership = ownershipOf(directory, state, options, problems);
  const { claims, undeclared } = ownership;
  const prunes = options.prune === true;
  const [outcome, freezes] = await Promise.all([
    ResourceChanges.of({ cluster, directory, problems }, undeclared, prunes),
    session.client.config.policies.freezes(),
  ]);
  const context: PlanContext = {
    cluster,
    directory,
    state,
    freezes,
    problems,
    warnings: [...directory.warnings],
    outcome,
    options,
    cache,
  };
  const documents = await planDocuments(
    context,
    undeclared.flatMap(({ kind, name }) => (kind === 'document' ? name : [])),
    prunes,
  );
  const leftovers = [...documents.leftovers.map((name) => ({ kind: 'document', name })), ...outcome.leftovers];
  const mistake = prunes && pruningMistake(directory, ownership, leftovers, documents, options);
  if (mistake) problems.add(undefined, mistake, CommandExit.PRECONDITION);
  const { steps, ...combined } = combine(context, documents);
  const { changes, unrecorded } = withDrift(context, outcome.existing, combined.changes);
  reportFreezes(context, changes);
  const losses = await checkAccess(context);
  if (options.applies) requireAll(context, 'write', [...directory.resources(), ...undeclared]);
  problems.throwIfAny();
  await dryRun(context, steps);
  problems.throwIfAny();

  for (const kind of resourceKinds) context.warnings.push(...((await kind.warnings?.(outcome)) ?? []));
  if (directory.skippedSecrets > 0)
    context.warnings.push(`the values of ${counted(directory.skippedSecrets, 'secret')} were not compared`);
  const created = new Set(changes.filter(({ action }) => action === 'create').map(idOf));
  const remaining = new Set(options.disown ? [] : leftovers.map(idOf));
  return {
    directory: directory.name,
    cluster: identity,
    lastCommit: state.commit,
    settles: documents.settlesEdits ? state.revision : undefined,
    changes,
    steps,
    pending: documents.pending,
    claims,
    unrecorded,
    adopted: claims.filter((each) => !created.has(idOf(each))),
    disowns: undeclared.filter((each) => !remaining.has(idOf(each))),
    kept: prunes ? [] : leftovers,
    losses,
    warnings: context.warnings,
  };
}

/** Reports each missing permission once for each kind and namespace, rather than for each of many documents. */
function requireAll(
  { cluster, directory, problems }: Pick<PlanContext, 'cluster' | 'directory' | 'problems'>,
  verb: 'read' | 'write',
  resources: readonly ResourceRef[],
): void {
  const reported = new Set<string>();
  for (const resource of resources) {
    const permission = permissionFor(verb, resource);
    const group = permission.kind === 'admin' ? resource.kind : `${resource.kind} ${namespaceOf(resource.name)}`;
    if (reported.has(group)) continue;
    try {
      cluster.require(permission);
    } catch (error) {
      reported.add(group);
      problems.addError(directory.locationOf(resource), error, idOf(resource));
    }
  }
}

function combine(
  { cluster, outcome, directory, options }: PlanContext,
  documents: DocumentPlan,
): { changes: Change[]; steps: Checked[] } {
  const changes = [...documents.changes];
  const steps: Checked[] = documents.steps.map((step) => ({
    ...step,
    resources: step.names.map((name) => ({ kind: 'document', name })),
  }));
  // A deferred document must meet the rules that the plan has shown for it.
  const waiting = new Set(changes.filter(({ deferred }) => deferred).map(({ name }) => namespaceOf(name)));
  const stepContext = {
    cluster,
    force: options.force,
    label: { author: options.author, comment: commentOf(directory.name, options.comment) },
    isStable: (pattern: string) => !documents.unstableSchemas.has(pattern),
  };
  for (const kind of resourceKinds)
    for (const each of outcome.changes(kind)) {
      const change = describeChange(kind, each);
      const deferred = ['namespace', 'policy'].includes(kind.kind) && waiting.has(namespaceOf(each.name));
      changes.push({ ...change, deferred });
      const lane = { kind: kind.kind, name: kind.laneOf?.(each) ?? '' };
      for (const step of deferred ? [] : kind.steps(each, stepContext)) {
        const run = () => step.run().then(() => undefined);
        steps.push({ ...step, run, lane, subject: `${change.action} ${idOf(change)}`, resources: [change] });
      }
    }
  const inPhase = (phase: Checked['phase']) => steps.filter((step) => step.phase === phase);
  return {
    changes,
    steps: phases.flatMap((phase) => (phase === 'remove' ? inPhase(phase).reverse() : inPhase(phase))),
  };
}

async function dryRun(
  { cluster, directory, problems, warnings, options }: PlanContext,
  steps: readonly Checked[],
): Promise<void> {
  const checkable = steps.filter((step) => step.dryRun);
  const allowed = checkable.filter(({ resources }) =>
    resources.every((each) => cluster.permissions.allows(permissionFor('write', each))),
  );
  if (allowed.length < checkable.length)
    warnings.push('without write permission, the changes were not checked against quotas and earlier rollbacks');
  await concurrently(allowed, async ({ dryRun: check, resources: [first] }) => {
    try {
      await check?.();
    } catch (error) {
      // A layer can also reach a frozen namespace that the directory does not name.
      if (error instanceof QuorateError && error.reason === 'NAMESPACE_FROZEN' && !options.applies) {
        if (namespaceOf(first?.name ?? '') !== error.metadata.namespace) warnings.push(error.message);
        return;
      }
      const { namespace, key, document = `${namespace}/${key}` } = error instanceof QuorateError ? error.metadata : {};
      problems.addError(
        directory.locationOf({ kind: 'document', name: document }) ?? (first && directory.locationOf(first)),
        error,
      );
    }
  });
}
