/** Removes a namespace, in commands of bounded size. */
import { interruptedRemoval } from '../../base/documents/interrupted-removal.js';
import { QuorateError } from '../../base/errors.js';
import { limits } from '../../base/limits.js';
import type { Command } from '../../core/machine/commands/all.js';
import type { RemoveNamespaceCommand } from '../../core/machine/commands/remove-namespace.js';
import { asError } from '../../core/machine/failure.js';
import { hasRecords, quotasOfNamespace } from '../../core/machine/namespaces/contents.js';
import type { StateMachine } from '../../core/machine/state-machine.js';
import { type DocumentName, fullName } from '../../core/model/config-keys.js';
import type { NamespaceContents } from '../../wire/http/namespaces.js';
import { execute, inSteps, readBarrier } from '../call/async-call.js';
import type { Call } from '../call/call.js';
import { grantRevocations, type Revocation, webhookRevocations } from './access.js';
import { checkRemovable } from './obstacles.js';
import { type Survey, surveyNamespace } from './survey.js';

const alreadyChanged = ['ROLE_NOT_FOUND', 'GRANT_NOT_FOUND', 'TOKEN_NOT_FOUND', 'WEBHOOK_NOT_FOUND'];

/** Returns the contents that the namespace had. With `more`, the limit of documents per request left some of them. */
export async function removeNamespace<Res>(
  call: Call<Res>,
  namespace: string,
  { dryRun, keepAccess }: { readonly dryRun: boolean; readonly keepAccess: boolean },
): Promise<NamespaceContents & { readonly more: boolean }> {
  await readBarrier(call);
  const survey = await surveyNamespace(call, namespace);
  const total = survey.histories.size;
  const grants = async () => (keepAccess ? [] : inSteps(call, grantRevocations(call.machine, namespace)));
  const webhooks = async () => (keepAccess ? [] : webhookRevocations(call.machine, namespace));
  const access = [...(await grants()), ...(await webhooks())];
  try {
    await checkRemovable(call, namespace, survey);
  } catch (thrown) {
    throw thrown instanceof QuorateError ? withRemaining(thrown, total) : thrown;
  }
  const contents = contentsOf(call.machine, namespace, survey, access);
  // Instances that came and went leave nothing stored, but the next owner of the name must not see them either.
  if (dryRun || !(contents.exists || call.machine.changeLog.hasPast(namespace))) return { ...contents, more: false };

  call.caller.groupWrites();
  let [steps, erased] = [0, 0];
  const submit = async (command: Command, tolerated: readonly string[] = []): Promise<void> => {
    const { result } = await execute(call, command, '');
    if (result.kind === 'error' && !tolerated.includes(result.reason)) {
      const error = asError(result);
      const remaining = total - erased;
      throw steps > 0
        ? interruptedRemoval(error, namespace, { erased, remaining, total })
        : withRemaining(error, total);
    }
    steps++;
  };
  const run = async (step: Pick<RemoveNamespaceCommand, 'documents' | 'finish'>): Promise<void> => {
    await submit({ kind: 'removeNamespace', namespace, ...step });
    erased += step.documents.length;
  };
  // Someone else may change a record meanwhile, so search again until nothing is left.
  const revoke = async (search: () => Promise<readonly Revocation[]>): Promise<void> => {
    for (let found = await search(); found.length > 0; found = await search())
      for (const { command } of found) await submit(command, alreadyChanged);
  };
  const keys = dependentsFirst(call.machine, namespace, [...survey.histories.keys()]);
  const more = keys.length > limits.purgedDocumentsPerCall;
  const batches = inBatches(keys.slice(0, limits.purgedDocumentsPerCall), survey.histories);
  const last = more ? undefined : (batches.pop() ?? []);
  for (const documents of batches) await run({ documents });
  if (!last) return { ...contents, more };
  const finish = { directories: survey.directories, readAt: survey.readAt };
  // After the last step, a change to a role would compact the namespace at once, and fail the exports that span it.
  await revoke(grants);
  await run({ documents: last, finish });
  while (hasRecords(call.machine.usage, namespace)) await run({ documents: [], finish });
  // Webhooks come last, so that those that stay are sent the deletions.
  await revoke(webhooks);
  return { ...contents, more };
}

/** From this count, a client can tell how far its earlier requests got, even one that had no response. */
function withRemaining({ reason, message, metadata }: QuorateError, documents: number): QuorateError {
  return new QuorateError(reason, message, { ...metadata, remaining: String(documents) });
}

function contentsOf(
  machine: StateMachine,
  namespace: string,
  survey: Survey,
  access: readonly Revocation[],
): NamespaceContents {
  const { histories, documents, services, directories, records } = survey;
  const { policies = [], approvals = 0 } = machine.rules.settingsOf(namespace);
  return {
    exists: records + directories.length + access.length > 0,
    documents: documents.length,
    deletedDocuments: Math.max(0, histories.size - documents.length),
    versions: [...histories.values()].reduce((sum, count) => sum + count, 0),
    services: services.length,
    schemas: machine.rules.schemasIn(namespace).length,
    policies: policies.length,
    requiresReview: approvals > 0,
    openProposals: machine.proposals.heads(namespace).filter(({ isOpen }) => isOpen).length,
    quotas: quotasOfNamespace(machine.quotas, namespace).length,
    directories: [...directories],
    access: access.map(({ item }) => item),
  };
}

/** In this order, a removal that is interrupted leaves no document without its layers. */
function dependentsFirst({ rules }: StateMachine, namespace: string, keys: readonly string[]): string[] {
  const depths = new Map<string, number>();
  const depthOf = (name: DocumentName): number => {
    const depth = depths.get(fullName(name)) ?? 1 + Math.max(0, ...(rules.layersOf(name) ?? []).map(depthOf));
    depths.set(fullName(name), depth);
    return depth;
  };
  return keys
    .map((key) => ({ key, depth: depthOf({ namespace, key }) }))
    .sort((a, b) => b.depth - a.depth)
    .map(({ key }) => key);
}

function inBatches(keys: readonly string[], versionsOf: Survey['histories']): string[][] {
  const batches: string[][] = [];
  let room = 0;
  for (const key of keys) {
    // A document that exists also gets a version for its deletion.
    const versions = (versionsOf.get(key) ?? 0) + 1;
    if (versions > room) {
      batches.push([]);
      room = limits.purgedVersionsPerCommand;
    }
    batches.at(-1)?.push(key);
    room -= versions;
  }
  return batches;
}
