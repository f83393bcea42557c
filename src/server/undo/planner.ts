/** Plans every undo and rollback, so that each kind of entry has the same safeguards. */

import { limits } from '../../base/limits.js';
import { wallNow } from '../../base/wall-clock.js';
import type * as Entry from '../../core/model/change-entry.js';
import { coveredBy } from '../../core/model/config-schema.js';
import { need, type RequiredPermission } from '../../core/model/grant.js';
import type { UndoStep } from '../../wire/proto/plain-undo.js';
import type { Call } from '../call/call.js';
import { type DocumentOptions, planDocuments } from './documents.js';
import { targetsOfEntries } from './entry-targets.js';
import { planStatus, planWeight } from './instances.js';
import { combined, type Entries, type FreezeTerms, needsOverride, type Plan, requiring } from './plan.js';
import { planPolicies } from './policies.js';
import { RecentRollbacks, rollbackWarnings } from './recent-rollbacks.js';
import { planSchema } from './schemas.js';
import { planSettings, type ServiceOptions } from './services.js';
import { stepKindOf, subjectOf } from './subjects.js';
import { joinTargets, noTargets, type Targets } from './targets.js';

export interface PlanOptions extends ServiceOptions, DocumentOptions {
  /** Also undoes the other entries of the same change. */
  readonly whole: boolean;
}

/** Documents and releases depend on each other, so `planDocuments` plans them together. */
type Kind = Exclude<UndoStep['kind'], 'document' | 'release'>;

interface ChangeOf {
  readonly schema: Entry.SchemaChange;
  readonly settings: Entry.SettingsChange;
  readonly status: Entry.StatusChange;
  readonly weight: Entry.WeightChange;
  readonly policy: Entry.PolicyChange;
}

interface Context extends ServiceOptions {
  readonly targets: Targets;
  readonly terms: FreezeTerms;
}

interface Reversal<Change> {
  readonly plan: <Res>(call: Call<Res>, entries: Entries<Change>, context: Context) => Plan | Promise<Plan>;
  /** The permission that overrides a freeze, or `exempt` if no freeze stops this kind of change. */
  readonly freeze: 'exempt' | ((entry: Change & Entry.ChangeEntry) => RequiredPermission);
}

const reversals: { readonly [Each in Kind]: Reversal<ChangeOf[Each]> } = {
  schema: {
    plan: (call, entries, { targets, terms }) => planSchema(call, entries, targets.documents, terms),
    freeze: (entry) => coveredBy('override', entry),
  },
  settings: {
    plan: (call, entries, context) => planSettings(call, entries, context, context.terms),
    freeze: ({ namespace }) => need.documents('override', namespace, ''),
  },
  status: { plan: (call, entries, { force }) => planStatus(call, entries, force), freeze: 'exempt' },
  weight: { plan: planWeight, freeze: 'exempt' },
  policy: { plan: planPolicies, freeze: 'exempt' },
};

/**
 * Schemas go first, because the earlier documents may match only the earlier schemas.
 * @param entries the entries to undo, oldest first
 * @param selected the documents that a rollback has selected by name
 */
export async function planUndo<Res>(
  call: Call<Res>,
  entries: readonly Entry.ChangeEntry[],
  options: PlanOptions,
  selected: Targets = noTargets,
): Promise<Plan> {
  const targets = joinTargets(selected, targetsOfEntries(call.machine, entries));
  const recent = await RecentRollbacks.around(call, entries);
  const planAll = async <Each extends Kind>(kind: Each): Promise<Plan> => {
    const plans: Plan[] = [];
    for (const own of bySubject(kind, entries)) {
      const plan = await planSubject(call, kind, own, targets, options);
      const recentRollback = recent.describeEntries(own);
      plans.push({ ...plan, steps: plan.steps.map((step) => ({ ...step, recentRollback })) });
    }
    return combined(plans);
  };
  const schemas = await planAll('schema');
  const plans = [schemas, await planDocuments(call, targets, recent, options, schemas.writes.length > 0)];
  for (const kind of Object.keys(reversals) as Kind[]) if (kind !== 'schema') plans.push(await planAll(kind));
  const plan = combined(plans);
  return { ...plan, warnings: [...rollbackWarnings(plan.steps), ...plan.warnings] };
}

/** Undoing a creation ends an incident only while it is new. After that, a freeze stops it like any other deletion. */
async function planSubject<Res, Each extends Kind>(
  call: Call<Res>,
  kind: Each,
  entries: Entries<ChangeOf[Each]>,
  targets: Targets,
  { override, force, checks }: PlanOptions,
): Promise<Plan> {
  const { plan, freeze } = reversals[kind];
  const planWith = (terms: FreezeTerms) => plan(call, entries, { force, checks, targets, terms });
  const [first] = entries;
  const nowMs = wallNow();
  if (freeze === 'exempt' || first.before !== undefined || nowMs - first.atMs <= limits.freeRollbackMs)
    return planWith({ rollback: true });
  if (!call.machine.rules.freezeOf(first.namespace, nowMs)) return planWith({});
  const permission = freeze(first);
  const found = await planWith({ rollback: true, override });
  if (override && call.permissions.allows(permission)) return found;
  const blocked = needsOverride('it', `${first.namespace} is frozen`);
  const steps = found.steps.map((step) => (override ? requiring(call, permission, step) : { blocked, ...step }));
  return { ...found, steps, writes: [] };
}

function bySubject<Each extends Kind>(kind: Each, entries: readonly Entry.ChangeEntry[]): Entries<ChangeOf[Each]>[] {
  const isOfKind = (entry: Entry.ChangeEntry): entry is Entry.ChangeEntry & ChangeOf[Each] =>
    stepKindOf(entry) === kind;
  const found = new Map<string, Entries<ChangeOf[Each]>>();
  for (const entry of entries.filter(isOfKind)) {
    const known = found.get(subjectOf(entry));
    found.set(subjectOf(entry), known ? [...known, entry] : [entry]);
  }
  return [...found.values()];
}
