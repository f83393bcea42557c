/** For `who-can`: the users who get a document's values through the documents that inherit from it. */
import type { Steps } from '../../base/async/steps.js';
import { limits } from '../../base/limits.js';
import { type DocumentName, fullName } from '../../core/model/config-keys.js';
import type { Grant } from '../../core/model/grant.js';
import { Permissions } from '../../core/model/permissions.js';
import type { IndirectReaderIn } from '../../wire/proto/gen/quorate.js';
import type { Access } from '../call/access.js';
import { readOf, unreadableLayers, withAncestors } from './inheritance.js';
import { usersByPermissions } from './readers.js';

export function* indirectReaders(call: Access, grant: Grant): Steps<IndirectReaderIn[]> {
  if (grant.kind !== 'config' || grant.verb !== 'read') return [];
  const asked = Permissions.of([grant], false);
  const heirs: (readonly [DocumentName, DocumentName[]])[] = [];
  for (const document of [...call.machine.rules.layeredDocuments()]) {
    const layers = withAncestors(call.machine, document.layers).filter((each) => asked.allows(readOf(each)));
    if (layers.length > 0) heirs.push([document, layers]);
    yield;
  }
  if (heirs.length === 0) return [];
  const found: (IndirectReaderIn & { user: string })[] = [];
  let room: number = limits.remainingItems;
  for (const [permissions, users] of yield* usersByPermissions(call, () => true)) {
    const documents: string[] = [];
    let count = 0;
    for (const [document, layers] of heirs) {
      yield;
      if (unreadableLayers(permissions, document, layers).length === 0) continue;
      count++;
      if (documents.length < limits.inheritingDocuments && call.permissions.allows(readOf(document)))
        documents.push(fullName(document));
    }
    for (const user of count > 0 ? users : []) {
      // Thousands of users can share a role, so the names need a limit for the whole response too.
      const named = documents.sort().slice(0, room);
      room -= named.length;
      found.push({ user, documents: named, more: count - named.length });
    }
  }
  return found.sort((a, b) => (a.user < b.user ? -1 : 1));
}
