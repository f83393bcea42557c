/** Plans the publications that return documents to their targets, and checks them as if they were written. */

import { setImmediate as nextTurn } from 'node:timers/promises';
import type { Steps } from '../../base/async/steps.js';
import { Code, QuorateError } from '../../base/errors.js';
import { limits } from '../../base/limits.js';
import { wallNow } from '../../base/wall-clock.js';
import type { ConfigPublishCommand } from '../../core/machine/commands/config-publish.js';
import { notRestorable } from '../../core/machine/config/rollback.js';
import { asError } from '../../core/machine/failure.js';
import type { StateMachine } from '../../core/machine/state-machine.js';
import { type DocumentName, fullName } from '../../core/model/config-keys.js';
import { need } from '../../core/model/grant.js';
import type { VersionLabel } from '../../core/model/publication.js';
import { inSteps } from '../call/async-call.js';
import type { Call } from '../call/call.js';
import { dryRun } from '../config/dry-run.js';
import { publish } from '../config/publish.js';
import { asRequested, type RequestedChange } from '../config/publish-request.js';
import { DocumentSteps } from './document-steps.js';
import { type Group, groupsOf, inBatches } from './groups.js';
import { replacedAtMs } from './history.js';
import { Merges } from './merges.js';
import { needsOverride, type Plan, type Write } from './plan.js';
import type { RecentRollbacks } from './recent-rollbacks.js';
import type { Target, Targets } from './targets.js';

const noLabel: VersionLabel = { author: '', comment: '', publishedAtMs: 0 };

export interface DocumentOptions {
  /** The reason for an emergency override, or empty. */
  readonly override: string;
}

type Check = (batch: readonly Group[]) => Promise<string | undefined>;

/** @param skipsSchemas true if the undo restores schemas first. The write validates the documents against those. */
export async function planDocuments<Res>(
  call: Call<Res>,
  targets: Targets,
  recent: RecentRollbacks,
  { override }: DocumentOptions,
  skipsSchemas: boolean,
): Promise<Plan> {
  const verb = override ? 'override' : 'write';
  const mayWrite = ({ namespace, key }: DocumentName) => call.permissions.allows(need.document(verb, namespace, key));
  const groups = groupsOf(
    call.machine,
    targets.documents.filter((each) => each.action !== 'none' && each.action !== 'merge' && mayWrite(each)),
    targets.aborts.filter(({ release, key }) => mayWrite({ namespace: release.namespace, key })),
  );
  const rejected = override ? new Map<Group, string>() : await inSteps(call, lateDeletions(call.machine, groups));
  const merges = new Merges(call);
  const check: Check = (batch) => rejectionOf(call, batch, override, skipsSchemas, merges);
  const candidates = groups.filter((group) => !rejected.has(group));
  const batches: Group[][] = [];
  for (const batch of inBatches(call.machine, candidates)) batches.push(...(await accepted(check, batch, rejected)));
  const writeOf =
    (batch: Group[]): Write =>
    async (label, requestId) =>
      (await publish(call, commandOf(call.machine, batch, label, override), requestId)).revision;
  const described = new DocumentSteps(call, batches.flat(), rejected, verb, recent, merges);
  const steps = described.of(targets);
  return {
    steps,
    warnings: [...targets.warnings, ...described.warnings()],
    writes: batches.map(writeOf),
  };
}

/**
 * Finds the groups that would delete an established document despite a freeze or a required release. The state machine
 * rejects these too, but without saying that the document's age is the reason.
 */
function* lateDeletions(machine: StateMachine, groups: readonly Group[]): Steps<Map<Group, string>> {
  const { rules } = machine;
  const [nowMs, found] = [wallNow(), new Map<Group, string>()];
  for (const group of groups)
    for (const target of group.documents.filter(({ action }) => action === 'delete')) {
      const isFrozen = rules.freezeOf(target.namespace, nowMs) !== undefined;
      if (!isFrozen && !rules.policyOf(target)?.requireRelease) continue;
      yield;
      if (nowMs - replacedAtMs(machine, target, target.restores) <= limits.freeRollbackMs) continue;
      const rule = isFrozen ? `${target.namespace} is frozen` : 'its policy requires a release';
      found.set(group, needsOverride(fullName(target), rule));
    }
  return found;
}

/** Returns the batches that pass every check. It bisects a batch that fails, to find the groups that are at fault. */
async function accepted(check: Check, batch: Group[], rejected: Map<Group, string>): Promise<Group[][]> {
  const [first] = batch;
  if (!first) return [];
  const rejection = await check(batch);
  if (rejection === undefined) return [batch];
  if (batch.length === 1) {
    rejected.set(first, rejection);
    return [];
  }
  const middle = batch.length >> 1;
  const parts = [
    ...(await accepted(check, batch.slice(0, middle), rejected)),
    ...(await accepted(check, batch.slice(middle), rejected)),
  ];
  const rest = parts.flat();
  const mayFit = parts.length > 1 && rest.length < batch.length;
  return mayFit && (await check(rest)) === undefined ? [rest] : parts;
}

async function rejectionOf<Res>(
  call: Call<Res>,
  batch: readonly Group[],
  override: string,
  skipsSchemas: boolean,
  merges: Merges,
): Promise<string | undefined> {
  await nextTurn();
  if (call.over) throw new QuorateError('DEADLINE_EXCEEDED', 'the request ended while the undo was being planned');
  try {
    const { changes } = await dryRun(call, commandOf(call.machine, batch, noLabel, override), { skipsSchemas });
    merges.add(changes);
    return undefined;
  } catch (error) {
    const isRejection =
      error instanceof QuorateError && error.reason !== 'OVERLOADED' && error.code !== Code.UNAVAILABLE;
    if (!isRejection) throw error;
    if (error.reason !== 'SCHEMA_MISMATCH') return error.message;
    return `${error.message}; if the schema has changed, undo that first ("quorate changes --kind policy" lists it)`;
  }
}

function commandOf(
  machine: StateMachine,
  batch: readonly Group[],
  label: VersionLabel,
  override: string,
): ConfigPublishCommand {
  const documents = batch.flatMap((group) => group.documents);
  const aborts = batch.flatMap((group) => group.aborts).map(({ release: { namespace, id } }) => ({ namespace, id }));
  return {
    kind: 'configPublish',
    changes: documents.map((each) => changeOf(machine, each)),
    preconditions: [],
    aborts: aborts.length > 0 ? aborts : undefined,
    // Content that has been stable may return, even if canary analysis has rolled it back at another time.
    again: documents.every(
      ({ namespace, key, restores }) => !machine.documents.unstableVersions(namespace, key).includes(restores),
    ),
    override: override || undefined,
    ...label,
  };
}

function changeOf(machine: StateMachine, { namespace, key, action, from, restores }: Target): RequestedChange {
  const change = { namespace, key, ifVersion: from, restores };
  if (action === 'delete') return { ...change, content: 'delete' };
  const earlier = machine.configVersion(namespace, key, restores);
  if (!earlier || earlier.forgotten) throw asError(notRestorable(change, restores, earlier));
  return { ...change, content: asRequested(earlier) };
}
