/** Removes a namespace, in commands of bounded size. */
import { interruptedRemoval } from '../../base/documents/interrupted-removal.js';
import { QuorateError } from '../../base/errors.js';
import { limits } from '../../base/limits.js';
import type { RemoveNamespaceCommand } from '../../core/machine/commands/remove-namespace.js';
import { asError } from '../../core/machine/failure.js';
import { hasRecords, quotasOfNamespace } from '../../core/machine/namespaces/contents.js';
import type { StateMachine } from '../../core/machine/state-machine.js';
import { type DocumentName, fullName } from '../../core/model/config-keys.js';
import type { NamespaceContents } from '../../wire/http/namespaces.js';
import { execute, readBarrier } from '../call/async-call.js';
import type { Call } from '../call/call.js';
import { checkRemovable } from './obstacles.js';
import { type Survey, surveyNamespace } from './survey.js';

/** Returns the contents that the namespace had. With `more`, the limit of documents per request left some of them. */
export async function removeNamespace<Res>(
  call: Call<Res>,
  namespace: string,
  dryRun: boolean,
): Promise<NamespaceContents & { readonly more: boolean }> {
  await readBarrier(call);
  const survey = await surveyNamespace(call, namespace);
  const total = survey.histories.size;
  await checkRemovable(call, namespace, survey).catch((thrown: unknown) => {
    throw thrown instanceof QuorateError ? withRemaining(thrown, total) : thrown;
  });
  const contents = contentsOf(call.machine, namespace, survey);
  // Instances that came and went leave nothing stored, but the next owner of the name must not see them either.
  if (dryRun || !(contents.exists || call.machine.changeLog.hasPast(namespace))) return { ...contents, more: false };

  call.caller.groupWrites();
  let [steps, erased] = [0, 0];
  const run = async (step: Pick<RemoveNamespaceCommand, 'documents' | 'finish'>): Promise<void> => {
    const { result } = await execute(call, { kind: 'removeNamespace', namespace, ...step }, '');
    if (result.kind === 'error') {
      const error = asError(result);
      const remaining = total - erased;
      throw steps > 0
        ? interruptedRemoval(error, namespace, { erased, remaining, total })
        : withRemaining(error, total);
    }
    steps++;
    erased += step.documents.length;
  };
  const keys = dependentsFirst(call.machine, namespace, [...survey.histories.keys()]);
  const more = keys.length > limits.purgedDocumentsPerCall;
  const batches = inBatches(keys.slice(0, limits.purgedDocumentsPerCall), survey.histories);
  const last = more ? undefined : (batches.pop() ?? []);
  for (const documents of batches) await run({ documents });
  if (!last) return { ...contents, more };
  const finish = { directories: survey.directories, readAt: survey.readAt };
  await run({ documents: last, finish });
  while (hasRecords(call.machine.usage, namespace)) await run({ documents: [], finish });
  return { ...contents, more };
}

/** From this count, a client can tell how far its earlier requests got, even one that had no response. */
function withRemaining({ reason, message, metadata }: QuorateError, documents: number): QuorateError {
  return new QuorateError(reason, message, { ...metadata, remaining: String(documents) });
}

function contentsOf(machine: StateMachine, namespace: string, survey: Survey): NamespaceContents {
  const { histories, documents, services, directories, records } = survey;
  const { policies = [], approvals = 0 } = machine.rules.settingsOf(namespace);
  return {
    exists: records + directories.length > 0,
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
