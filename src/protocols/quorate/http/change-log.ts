import { present } from '../../../base/assert.js';
import type { StateMachine } from '../../../core/machine/state-machine.js';
import type { ChangeReader } from '../../../server/changes/change-reader.js';
import type { UsablePoint } from '../../../wire/http/change-log.js';
import type { ServiceName } from '../../../wire/http/services.js';
import { changeService } from '../../../wire/proto/gen/quorate.js';
import { plainChange, plainDegradation } from '../../../wire/proto/plain-change.js';
import { onGetChange, onListChanges, onListDegradations } from '../changes.js';
import { defaultPageSize, idFrom, readOf, written } from './fields.js';
import { json, native, type RouteHandlers } from './router.js';
import { requireService } from './services.js';

const defaultTrendMs = 3_600_000;

export function changeLogRoutes(reader: ChangeReader) {
  return {
    'GET /change-log': native(
      changeService.list,
      (request, call) => onListChanges(request, call, reader),
      (input) => ({ ...input, kinds: input.kind ? input.kind.split(',') : [], read: readOf(input) }),
      (response) => ({
        ...written(response),
        changes: response.changes.map(plainChange),
        nextPageToken: response.nextPageToken || undefined,
        silent: response.silent,
        unknownService: response.unknownService,
        notCovered: response.notCovered,
      }),
    ),
    'GET /change-log/{id}': native(
      changeService.get,
      onGetChange,
      (input) => ({ id: idFrom(input), read: readOf(input) }),
      ({ change }) => plainChange(present(change ?? undefined, 'the response has an entry')),
    ),
    'GET /degradations': native(
      changeService.listDegradations,
      (request, call) => onListDegradations(request, call, reader),
      (input) => ({ namespace: input.namespace, read: readOf(input) }),
      (response) => ({
        ...written(response),
        degradations: response.degradations.map(plainDegradation),
        silent: response.silent,
      }),
    ),
    'GET /services/{namespace}/{service}/trend': json((input, call) => {
      requireService(call, input);
      const { namespace, service, sinceMs = Date.now() - defaultTrendMs } = input;
      call.read(readOf(input), () => {
        const { revision, permissions } = call;
        const points = pointsOf(call.machine, input, sinceMs);
        const filter = { namespace, service, sinceMs, untilMs: 0, key: '', kinds: [] };
        call.after(
          Promise.all([reader.list(permissions, filter, defaultPageSize), reader.degradations(permissions, filter)]),
          ([{ changes, silent }, { degradations }]) =>
            call.reply({ revision, points, changes, degradation: degradations[0], silent }),
        );
      });
    }),
  } satisfies Partial<RouteHandlers>;
}

function pointsOf({ changeLog }: StateMachine, { namespace, service }: ServiceName, sinceMs: number): UsablePoint[] {
  const points: UsablePoint[] = [];
  let next = { atMs: Date.now(), ...changeLog.countsOf(namespace, service) };
  points.push(next);
  for (const { atMs, usable, failing, instances } of changeLog.pointsOf(namespace, service)) {
    if (next.atMs < sinceMs) break;
    // Leaders' clocks differ, but a plot must not run backward.
    next = { atMs: Math.min(atMs, next.atMs), usable, failing, instances };
    points.push(next);
  }
  return points.reverse();
}
