/** Finds the published documents that still receive a layer's values, or depend on a removed namespace. */

import { revision } from '../../base/ids.js';
import { secretsReferencedIn } from '../../base/promotion/rules.js';
import { visibleName } from '../../base/text/visible-name.js';
import { accessKeyNamespace, apolloUserPrefix } from '../../core/model/apollo-names.js';
import {
  CONFIG_ROOT,
  configPrefix,
  type DocumentName,
  fullName,
  parseConfigKey,
} from '../../core/model/config-keys.js';
import type { ConfigContent } from '../../core/model/publication.js';
import { isSecret } from '../../core/model/secret.js';
import { someOf } from '../changes/some-of.js';
import { searchableText } from '../config/matching-lines.js';
import { KeyCursor } from '../paging/key-cursor.js';
import { keysBelow } from '../paging/walk.js';
import type { Finder, Found, Search, Work } from './finder.js';
import { readOf, unreadableLayers, withAncestors } from './inheritance.js';
import { usersByPermissions } from './readers.js';

export const layers: Finder = function* (search) {
  if (!search.removal.hasLosers) return;
  const leakOf = yield* layerLeaks(search);
  for (const document of [...search.machine.rules.layeredDocuments()]) {
    const leak = yield* leakOf(document, document.layers);
    const name = fullName(document);
    yield leak ? { kind: 'layer', name, description: `${name} ${leak}`, needs: [readOf(document)] } : undefined;
  }
};

/** Returns a function that says how a document with some layers shows their values to users who have lost them. */
export function* layerLeaks(search: Search) {
  const { removal } = search;
  const readers = yield* usersByPermissions(search, (user) => removal.isLoser(user));
  return function* (document: DocumentName, direct: readonly DocumentName[]): Work<string | undefined> {
    const lost = withAncestors(search.machine, direct).filter((each) => removal.lost.allows(readOf(each)));
    if (lost.length === 0) return undefined;
    const [sources, users] = [new Set<string>(), [] as string[][]];
    for (const [permissions, names] of readers) {
      const unreadable = unreadableLayers(permissions, document, lost);
      for (const layer of unreadable) sources.add(fullName(layer));
      if (unreadable.length > 0) users.push(names);
      yield;
    }
    if (sources.size === 0) return undefined;
    const who = users[0]?.[0] === '' ? 'anyone' : someOf(users.flat().map(visibleName));
    return `inherits each new value of ${someOf([...sources])}, and ${who} can read it`;
  };
}

export const references: Finder = function* (search) {
  if (search.removal.namespaces.size === 0) return;
  for (const name of documentsBelow(search, CONFIG_ROOT)) {
    const isOutside = !search.removal.namespaces.has(name.namespace);
    const document = isOutside ? search.machine.config(name.namespace, name.key) : undefined;
    const dependency = document && dependencyOf(search, document);
    yield dependency ? referenceItem(name, `${fullName(name)} ${dependency}`) : undefined;
  }
};

export function referenceItem(document: DocumentName, description: string): Found {
  return { kind: 'reference', name: fullName(document), description, manual: true, needs: [readOf(document)] };
}

/** Says how content depends on a removed namespace, or returns undefined if it does not. */
export function dependencyOf({ removal: { namespaces } }: Search, content: ConfigContent): string | undefined {
  const layers = content.source?.layers.filter(({ namespace }) => namespaces.has(namespace)) ?? [];
  if (layers.length > 0) return `is layered on ${someOf(layers.map(fullName))}`;
  const text = (namespaces.size > 0 && !isSecret(content) && searchableText(content.value)) || '';
  const secrets = [...namespaces].flatMap((namespace) => secretsReferencedIn(text, namespace));
  return secrets.length > 0 ? `refers to the secret ${someOf(secrets.map(visibleName))}` : undefined;
}

export const accessKeys: Finder = function* (search) {
  const { namespaces, users } = search.removal;
  const item = (document: DocumentName): Found => ({
    kind: 'access-keys',
    name: fullName(document),
    description: `${fullName(document)} holds the access keys of the Apollo app ${document.key}`,
    needs: [readOf(document)],
  });
  for (const namespace of namespaces)
    for (const document of documentsBelow(search, configPrefix(accessKeyNamespace, `${namespace}/`)))
      yield item(document);
  for (const user of users) {
    const key = user.slice(apolloUserPrefix.length);
    if (user.startsWith(apolloUserPrefix) && search.machine.config(accessKeyNamespace, key))
      yield item({ namespace: accessKeyNamespace, key });
  }
};

function* documentsBelow(search: Search, prefix: string): Iterable<DocumentName> {
  const cursor = new KeyCursor(keysBelow(prefix), revision(0));
  for (let key = cursor.take(search.machine); key !== undefined; key = cursor.take(search.machine)) {
    const name = parseConfigKey(key);
    if (name) yield name;
  }
}
