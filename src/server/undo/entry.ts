/** Plans the undo of one entry of the change log, or of the whole change that it is part of. */

import type { Steps } from '../../base/async/steps.js';
import { QuorateError } from '../../base/errors.js';
import { type ChangeEntry, isWeightChange } from '../../core/model/change-entry.js';
import { type DocumentName, fullName } from '../../core/model/config-keys.js';
import { need } from '../../core/model/grant.js';
import type { Access } from '../call/access.js';
import { inSteps } from '../call/async-call.js';
import type { Call } from '../call/call.js';
import { scan } from '../changes/scan.js';
import { visiblePart } from '../changes/visibility.js';
import { type DocumentOptions, planDocuments } from './documents.js';
import { hasNoOwnChange, targetsOfEntries } from './entry-targets.js';
import { planStatus, planWeight } from './instances.js';
import { isEffect, type Left, leftOf, obstacleTo } from './left.js';
import { combined, type Plan } from './plan.js';
import { planPolicies } from './policies.js';
import { planSchema } from './schemas.js';
import { planSettings, type ServiceOptions } from './services.js';

export interface EntryOptions extends ServiceOptions, DocumentOptions {
  readonly whole: boolean;
}

const namedEntries = 5;
const byId = (a: ChangeEntry, b: ChangeEntry) => a.id - b.id;

/** @throws QuorateError NOT_UNDOABLE */
export async function planEntry<Res>(call: Call<Res>, entry: ChangeEntry, options: EntryOptions): Promise<Plan & Left> {
  const obstacle = obstacleTo(call.machine, entry);
  if (obstacle)
    throw new QuorateError('NOT_UNDOABLE', `entry ${entry.id} cannot be undone: ${obstacle}`, { id: String(entry.id) });
  const rest = await inSteps(call, restOfChange(call, entry));
  if (!options.whole) return asPart(call, await planEntries(call, [entry], options), rest, '--whole');
  const undoable = rest.filter((each) => !obstacleTo(call.machine, each));
  // A dependent returns with its layer, and keeps any later change of its own.
  const follows = undoable.length > 0 && entry.kind === 'document' && hasNoOwnChange(call.machine, entry);
  const entries = [...undoable, ...(follows ? [] : [entry])].sort(byId);
  const left = rest.filter((each) => obstacleTo(call.machine, each));
  let plan = await planEntries(call, entries, options);
  const stranded = strandedDependents(call, entry, plan);
  // The undo must not succeed without the entry that was asked for, so that one gets its blocked step.
  if (follows && stranded.some(({ id }) => id === entry.id))
    plan = await planEntries(call, [...entries, entry].sort(byId), options);
  const others = stranded.filter(({ id }) => id !== entry.id);
  const obstacles = new Map(others.map(({ id }) => [id, 'it came from a layer that you may not read']));
  return { ...plan, ...leftOf(call, [...left, ...others], obstacles) };
}

/** Returns the dependents in the entry's group that the plan leaves, because the caller cannot see their layer's entry. */
function strandedDependents({ machine, permissions }: Access, entry: ChangeEntry, { steps }: Plan): ChangeEntry[] {
  const planned = new Set(
    steps.filter(({ kind }) => kind === 'document').map(({ namespace, name }) => fullName({ namespace, key: name })),
  );
  const isHidden = ({ namespace, key }: DocumentName) => !permissions.allows(need.document('read', namespace, key));
  const stranded: ChangeEntry[] = [];
  for (const each of machine.changeLog.groupOf(entry)) {
    if (each.kind !== 'document' || isHidden(each) || !each.layers?.some(isHidden)) continue;
    if (!planned.has(fullName(each)) && !machine.changeLog.undoneBy(each)) stranded.push(each);
  }
  return stranded;
}

/** Adds the entries that were published with a document's current version to the plan that rolls it back. */
export async function withRestOfChange<Res>(
  call: Call<Res>,
  plan: Plan,
  { namespace, key }: DocumentName,
): Promise<Plan & Partial<Left>> {
  const stable = call.machine.stableConfig(namespace, key);
  if (!stable || !plan.steps.some(({ kind }) => kind === 'document')) return plan;
  let entry: ChangeEntry | undefined;
  await scan(call.machine.changeLog.before(), (each) => {
    if (each.kind === 'document' && each.namespace === namespace && each.key === key) entry = each;
    return !entry && each.revision >= stable.revision;
  });
  if (!entry) return plan;
  return asPart(call, plan, await inSteps(call, restOfChange(call, entry)), `"quorate undo ${entry.id} --whole"`);
}

/** Returns the other entries of the group that undoing this one would leave in effect, newest first. */
function* restOfChange(call: Access, entry: ChangeEntry): Steps<ChangeEntry[]> {
  const rest: ChangeEntry[] = [];
  const releaseOf = (each: ChangeEntry) => ('release' in each ? each.release : undefined);
  for (const stored of [...call.machine.changeLog.groupOf(entry)].reverse()) {
    const each = stored.id !== entry.id && visiblePart(stored, call.permissions);
    if (!each || isEffect(each) || call.machine.changeLog.undoneBy(stored)) continue;
    if ((entry.kind === 'release' || each.kind === 'release') && releaseOf(each) === releaseOf(entry)) continue;
    if (each.kind !== 'document' || !hasNoOwnChange(call.machine, each)) rest.push(each);
    yield;
  }
  return rest;
}

/** @param remedy the option or command that undoes the whole change */
function asPart(call: Access, plan: Plan, rest: readonly ChangeEntry[], remedy: string): Plan & Left {
  const undoable = rest.filter((each) => !obstacleTo(call.machine, each));
  const named = leftOf(call, undoable.slice(0, namedEntries)).left.map(({ id, summary }) => `entry ${id} (${summary})`);
  const more = undoable.length > named.length ? ` and ${undoable.length - named.length} more` : '';
  const warning = `this undoes only part of a change, and leaves ${named.join(', ')}${more}; ${remedy} undoes all of it`;
  return { ...plan, warnings: named.length > 0 ? [warning, ...plan.warnings] : plan.warnings, ...leftOf(call, rest) };
}

/** Schemas go first, because the earlier documents may match only the earlier schemas. */
async function planEntries<Res>(
  call: Call<Res>,
  entries: readonly ChangeEntry[],
  options: EntryOptions,
): Promise<Plan> {
  const targets = targetsOfEntries(call.machine, entries);
  const rules = entries.filter((each) => each.kind === 'policy');
  const instances = entries.flatMap((each) =>
    (each.kind === 'drain' || each.kind === 'override') && each.action !== 'self_drained' ? [each] : [],
  );
  const schemas: Plan[] = [];
  for (const own of bySubject(rules.filter((each) => each.action !== 'changed')))
    schemas.push(await planSchema(call, own, targets.documents));
  const skipsSchemas = schemas.some(({ writes }) => writes.length > 0);
  return combined([
    ...schemas,
    await planDocuments(call, targets, { ...options, skipsSchemas }),
    ...bySubject(entries.filter((each) => each.kind === 'settings')).map((own) => planSettings(call, own, options)),
    ...bySubject(instances.filter((each) => !isWeightChange(each))).map((own) => planStatus(call, own, options.force)),
    ...bySubject(instances.filter((each) => isWeightChange(each))).map((own) => planWeight(call, own)),
    ...bySubject(rules.filter((each) => each.action === 'changed')).map((own) => planPolicies(call, own)),
  ]);
}

type Subject = Partial<Record<'namespace' | 'pattern' | 'service' | 'instance', string>>;

function bySubject<Entry extends Subject>(entries: readonly Entry[]): [Entry, ...Entry[]][] {
  const found = new Map<string, [Entry, ...Entry[]]>();
  for (const entry of entries) {
    const subject = JSON.stringify([entry.namespace, entry.pattern, entry.service, entry.instance]);
    const known = found.get(subject);
    if (known) known.push(entry);
    else found.set(subject, [entry]);
  }
  return [...found.values()];
}
