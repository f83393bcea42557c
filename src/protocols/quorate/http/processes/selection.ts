/** Validates and authorizes what a poll asks for. One wrong or forbidden name does not affect the others. */
import { isDenial, QuorateError } from '../../../../base/errors.js';
import { need, type RequiredPermission } from '../../../../core/model/grant.js';
import {
  checkConfigKey,
  checkNamespace,
  checkServiceName,
  invalidField,
  shown,
} from '../../../../core/model/validate.js';
import type { Access } from '../../../../server/call/access.js';
import type { PolledDocument } from '../../../../wire/http/processes.js';
import type { Input } from '../../../../wire/http/routes.js';
import { failureEntry, failureTag, type Updates } from './updates.js';

export type PollInput = Input<'POST /processes/{id}/poll'>;

export interface Selection {
  /** By namespace and key. */
  readonly documents: ReadonlyMap<string, ReadonlyMap<string, PolledDocument>>;
  /** Tags by `namespace/service`. */
  readonly services: ReadonlyMap<string, string | undefined>;
}

/**
 * Returns what the caller may follow, and adds an update for each other name.
 * @throws QuorateError INVALID_FIELD for a repeated name
 */
export function selectionOf(call: Access, input: PollInput, updates: Updates): Selection {
  const needs: RequiredPermission[] = [];
  const allowed = <Item extends Pick<PolledDocument, 'name' | 'tag'>>(kind: Kind, items: readonly Item[] = []) => {
    if (new Set(items.map(({ name }) => name)).size < items.length) throw invalidField(kind, 'must not repeat a name');
    return items.filter(({ name, tag }) => {
      try {
        const needed = needOf(kind, name);
        call.caller.check([needed]);
        return needs.push(needed);
      } catch (error) {
        if (!(error instanceof QuorateError)) throw error;
        if (tag === failureTag(error)) return false;
        if (isDenial(error.reason)) call.caller.noteDenial(error);
        updates.add(kind, failureEntry(name, error));
        return false;
      }
    });
  };
  const documents = new Map<string, Map<string, PolledDocument>>();
  for (const polled of allowed('documents', input.documents)) {
    const [namespace, key] = partsOf(polled.name);
    documents.set(namespace, (documents.get(namespace) ?? new Map<string, PolledDocument>()).set(key, polled));
  }
  const services = new Map(allowed('services', input.services).map(({ name, tag }) => [name, tag]));
  call.require(...needs);
  return { documents, services };
}

/** @throws QuorateError INVALID_FIELD */
export function partsOf(name: string): [namespace: string, rest: string] {
  const slash = name.indexOf('/');
  if (slash < 0) throw invalidField('name', `${shown(name)} must have the form namespace/name`);
  return [name.slice(0, slash), name.slice(slash + 1)];
}

type Kind = keyof Selection;

function needOf(kind: Kind, name: string): RequiredPermission {
  const [namespace, rest] = partsOf(name);
  checkNamespace(namespace);
  if (kind === 'documents') checkConfigKey(rest);
  else checkServiceName(rest);
  return kind === 'documents' ? need.document('read', namespace, rest) : need.service('read', namespace, rest);
}
