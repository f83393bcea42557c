import { prefixRange } from '../../../base/ranges.js';
import { need } from '../../../core/model/grant.js';
import { servicePrefix } from '../../../core/model/registry-keys.js';
import { asItIs } from '../../../server/call/call.js';
import type { Calls } from '../../../server/call/calls.js';
import { lastMove } from '../../../server/config/uptake.js';
import { type Heard, Inquirer } from '../../../server/inquiry/inquirer.js';
import { laggingFirst } from '../../../server/inquiry/own-subscribers.js';
import type { Output } from '../../../wire/http/routes.js';
import type { Subscribers } from '../../../wire/http/subscribers.js';
import { readUptake } from '../config/consumers.js';
import { type Catalog, type SharedCatalog, serviceNameOf } from './catalog.js';
import { requireDocument } from './documents.js';
import { mayReadService } from './listed-service.js';
import { json, type RouteHandlers } from './router.js';
import { requireService } from './services.js';

export function subscriberRoutes({ replica }: Calls, catalogs: SharedCatalog) {
  const counts = new Inquirer(replica, 'subscriberCounts');
  const lists = new Inquirer(replica, 'subscribers');
  return {
    'GET /subscribers/services': json((_input, call) => {
      call.require(need.some(need.services('read')));
      call.after(counts.askAll(null), (heard) =>
        catalogs.read(call, { stale: true }, (catalog) => {
          const services = countsOf(heard, catalog).filter((name) => mayReadService(call.rights, name));
          call.reply({ services, silent: heard.silent });
        }),
      );
    }),
    'GET /subscribers/services/{namespace}/{service}': json((input, call) => {
      requireService(call, input);
      const { namespace, service: name } = input;
      call.readAt(asItIs, (machine) => {
        const revision = machine.lastChange(prefixRange(servicePrefix(namespace, name)));
        call.settle(lists.askAll({ kind: 'services', namespace, name, revision }).then(joined));
      });
    }),
    'GET /subscribers/documents/{namespace}/{key...}': json((input, call) => {
      requireDocument(call, input);
      const { namespace, key: name } = input;
      call.readAt(asItIs, (machine) => {
        const revision = lastMove(machine, input);
        call.settle(lists.askAll({ kind: 'documents', namespace, name, revision }).then(joined));
      });
    }),
    'GET /consumers/{namespace}/{key...}': json(({ waitMs = 0, ...name }, call) =>
      readUptake({ ...name, waitMs }, call, ({ slowest, silentMembers, ...counts }) => ({
        ...counts,
        slowest: slowest ?? undefined,
        silent: silentMembers,
      })),
    ),
  } satisfies Partial<RouteHandlers>;
}

function joined({ answers, silent }: Heard<'subscribers'>): Subscribers {
  const parts = [...answers.values()];
  const sum = (field: 'total' | 'current'): number => parts.reduce((all, part) => all + part[field], 0);
  const subscribers = parts.flatMap((part) => part.subscribers).sort(laggingFirst);
  return { total: sum('total'), current: sum('current'), subscribers, silent };
}

function countsOf(
  { answers }: Heard<'subscriberCounts'>,
  catalog: Catalog,
): Output<'GET /subscribers/services'>['services'] {
  const counts = new Map<string, number>();
  for (const [path, count] of [...answers.values()].flat()) counts.set(path, (counts.get(path) ?? 0) + count);
  return [...new Set([...counts.keys(), ...catalog.services.keys()])].sort().flatMap((path) => {
    const name = serviceNameOf(path);
    const subscribers = (counts.get(path) ?? 0) + (counts.get(`${name.namespace}/`) ?? 0);
    return name.service === '' || subscribers === 0 ? [] : { ...name, subscribers };
  });
}
