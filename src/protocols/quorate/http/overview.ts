import type { DocumentSummary } from '../../../api/documents.js';
import type { Change } from '../../../api/overview.js';
import type { Key } from '../../../base/ids.js';
import { type InTurns, keysBelow, readEach, walkKeys } from '../../../instances/walk.js';
import type { Machine } from '../../../machine/machine.js';
import { CONFIG_ROOT } from '../../../model/config-keys.js';
import { need } from '../../../model/grant.js';
import { configService } from '../../../proto/quorate.js';
import type { Access } from '../../../server/access.js';
import { onListNamespaces } from '../namespaces.js';
import type { SharedCatalog } from './catalog.js';
import { newestSummary } from './documents.js';
import { readOf, written } from './fields.js';
import { lastEventOf } from './instance-state.js';
import type { ListedService } from './listed-service.js';
import { json, native, type RouteHandlers } from './router.js';

const mostChanges = 20;
/** The same thing that happens to several instances within this time is one change. */
const togetherMs = 60_000;
const idsNamed = 3;

export function overviewRoutes(catalogs: SharedCatalog) {
  return {
    'GET /namespaces': native(
      configService.listNamespaces,
      onListNamespaces,
      (input) => ({ read: readOf(input) }),
      (response) => ({
        ...written(response),
        namespaces: response.namespaces.map(({ name, services, instances, documents }) => ({
          name,
          services,
          instances,
          documents,
        })),
      }),
    ),
    'GET /changes': json((input, call) => {
      call.require(need.status);
      catalogs.read(call, input, (catalog) => {
        const { revision } = catalog;
        const services = catalog.shownTo(call.rights).filter(({ instances }) => instances.size > 0);
        const changes = newest(services).map(changeOf);
        readNewestDocuments(call, (documents) => {
          for (const document of documents) changes.push({ kind: 'document', ...document });
          call.reply({ revision, changes: newest(changes) });
        });
      });
    }),
  } satisfies Partial<RouteHandlers>;
}

function newest<Item extends { readonly revision: number }>(items: readonly Item[]): Item[] {
  return items.toSorted((a, b) => b.revision - a.revision).slice(0, mostChanges);
}

function changeOf({ name, instances }: ListedService): Change {
  const all = [...instances.values()];
  const last = lastEventOf(all.reduce((a, b) => (b.own.revision > a.own.revision ? b : a)));
  const field = last.what === 'registered' ? 'version' : last.what;
  const alike = all.filter((each) => {
    const event = lastEventOf(each);
    return (
      event.what === last.what &&
      event[field] === last[field] &&
      event.by === last.by &&
      last.atMs - event.atMs < togetherMs
    );
  });
  return {
    kind: 'instances',
    ...name,
    ...last,
    count: alike.length,
    ids: alike.slice(0, idsNamed).map(({ own }) => own.id),
  };
}

function readNewestDocuments(call: Access & InTurns, done: (documents: DocumentSummary[]) => void): void {
  let found: { readonly key: Key; readonly revision: number }[] = [];
  const visit = (key: Key, machine: Machine): boolean => {
    if (found.push({ key, revision: machine.lastChange({ key, end: undefined }) }) > 10 * mostChanges)
      found = newest(found);
    return true;
  };
  walkKeys(call, call.rights.readableKeys.intersection(keysBelow(CONFIG_ROOT)), visit, () =>
    readEach(
      call,
      newest(found).map(({ key }) => key),
      newestSummary,
      done,
    ),
  );
}
