import { need } from '../../../core/model/grant.js';
import { staleRead } from '../../../server/call/call.js';
import type { Calls } from '../../../server/call/calls.js';
import { lastServedChange } from '../../../server/config/adoption.js';
import { PeerQuerier, type PeerResponses } from '../../../server/peer-query/peer-querier.js';
import { type ServiceIndex, serviceNameOf } from '../../../server/registry/service-index.js';
import type { Output } from '../../../wire/http/routes.js';
import { readAdoption } from '../config/consumers.js';
import { mergeSubscribers, readSubscribers } from '../subscriber-list.js';
import { requireDocument } from './documents.js';
import { mayReadService } from './listed-service.js';
import { json, type RouteHandlers } from './router.js';
import { requireService } from './services.js';

export function subscriberRoutes({ replica }: Calls, index: ServiceIndex) {
  const counts = new PeerQuerier(replica, 'subscriberCounts');
  const lists = new PeerQuerier(replica, 'subscribers');
  return {
    'GET /subscribers/services': json((_input, call) => {
      call.require(need.some(need.services('read')));
      call.after(counts.queryAll(null), (responses) =>
        index.read(call, staleRead, () => {
          const services = countsOf(responses, index).filter((name) => mayReadService(call.permissions, name));
          call.reply({ services, silent: responses.unreachable });
        }),
      );
    }),
    'GET /subscribers/services/{namespace}/{service}': json((input, call) => {
      requireService(call, input);
      readSubscribers(input, call, lists, (subscribers) => subscribers);
    }),
    'GET /subscribers/documents/{namespace}/{key...}': json((input, call) => {
      requireDocument(call, input);
      const { namespace, key: name } = input;
      call.readAt(staleRead, (machine) => {
        const revision = lastServedChange(machine, input);
        call.settle(lists.queryAll({ kind: 'documents', namespace, name, revision }).then(mergeSubscribers));
      });
    }),
    'GET /consumers/{namespace}/{key...}': json(({ waitMs = 0, ...name }, call) =>
      readAdoption({ ...name, waitMs }, call, ({ slowest, silentMembers, ...counts }) => ({
        ...counts,
        slowest: slowest ?? undefined,
        silent: silentMembers,
      })),
    ),
  } satisfies Partial<RouteHandlers>;
}

function countsOf(
  { responses }: PeerResponses<'subscriberCounts'>,
  index: ServiceIndex,
): Output<'GET /subscribers/services'>['services'] {
  const counts = new Map<string, number>();
  for (const [path, count] of [...responses.values()].flat()) counts.set(path, (counts.get(path) ?? 0) + count);
  return [...new Set([...counts.keys(), ...index.services.keys()])].sort().flatMap((path) => {
    const name = serviceNameOf(path);
    const subscribers = (counts.get(path) ?? 0) + (counts.get(`${name.namespace}/`) ?? 0);
    return name.service === '' || subscribers === 0 ? [] : { ...name, subscribers };
  });
}
