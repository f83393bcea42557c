/** `quorate.v1.ConfigService`. */

import { QuorateError } from '../../../base/errors.js';
import { limits } from '../../../base/limits.js';
import type { StateMachine } from '../../../core/machine/state-machine.js';
import { checkConsumer } from '../../../core/model/consumer.js';
import { need } from '../../../core/model/grant.js';
import { checkConfigKey, checkLimit, checkNamespace, checkNotNegative } from '../../../core/model/validate.js';
import { headerOf } from '../../../server/call/header.js';
import type { UnaryCall } from '../../../server/call/unary-call.js';
import { firstVersionOf } from '../../../server/config/first-version.js';
import type { Handlers } from '../../../server/grpc/handlers.js';
import { versionFor } from '../../../server/releases/served-version.js';
import {
  configService,
  type DocumentIn,
  type GetConfigRequest,
  type GetConfigResponseIn,
  type HistoryRequest,
  type HistoryResponseIn,
} from '../../../wire/proto/gen/quorate.js';
import { onListNamespaces } from '../namespaces.js';
import { onConsumers, onReport } from './consumers.js';
import { documentOf, documentSize } from './document.js';
import { onForget } from './forget.js';
import { onList } from './list.js';
import { onDelete, onPublish, onPut, onRollback } from './publish.js';
import { onPurge } from './purge.js';
import { onSearch } from './search.js';
import { watchConfig } from './watch.js';

export function serveConfig(table: Handlers): void {
  table.unary(configService.get, onGet);
  table.unary(configService.list, onList);
  table.unary(configService.search, onSearch);
  table.unary(configService.listNamespaces, onListNamespaces);
  table.unary(configService.put, onPut);
  table.unary(configService.delete, onDelete);
  table.unary(configService.publish, onPublish);
  table.unary(configService.history, onHistory);
  table.unary(configService.forget, onForget);
  table.unary(configService.purge, onPurge);
  table.unary(configService.rollback, onRollback);
  table.serverStream(configService.watch, watchConfig);
  table.unary(configService.report, onReport);
  table.unary(configService.consumers, onConsumers);
}

export function onGet(request: GetConfigRequest, call: UnaryCall<GetConfigResponseIn>): void {
  const { namespace, key, version } = request;
  checkNamespace(namespace);
  checkConfigKey(key);
  checkNotNegative(version, 'version');
  const consumer = checkConsumer(request.consumer);
  call.require(need.document('read', namespace, key));
  call.read(request.read, (machine) => {
    const found =
      version === 0
        ? versionFor(machine, { namespace, consumer }, key)
        : machine.configVersion(namespace, key, version);
    if (!found || (found.deleted && version === 0)) throw missing(machine, namespace, key, version);
    call.reply({
      header: headerOf(call.replica, machine.revision),
      document: documentOf(found, true, request.withoutSecret ? undefined : call),
    });
  });
}

export function missing(machine: StateMachine, namespace: string, key: string, version: number): QuorateError {
  if (version === 0 || machine.configHistory(namespace, key, 0, 1).length === 0) return notFound(namespace, key);
  return new QuorateError(
    'VERSION_NOT_FOUND',
    `version ${version} of ${namespace}/${key} does not exist or is no longer retained`,
    {
      namespace,
      key,
      version: String(version),
    },
  );
}

export function notFound(namespace: string, key: string, more?: Readonly<Record<string, string>>): QuorateError {
  return new QuorateError('CONFIG_NOT_FOUND', `document ${namespace}/${key} not found`, { namespace, key, ...more });
}

function onHistory(request: HistoryRequest, call: UnaryCall<HistoryResponseIn>): void {
  const { namespace, key, beforeVersion } = request;
  checkNamespace(namespace);
  checkConfigKey(key);
  checkNotNegative(beforeVersion, 'before_version');
  const withValues = !request.withoutValues;
  const limit = checkLimit(request.limit, 'limit', Number.POSITIVE_INFINITY, limits.keptVersions);
  call.require(need.document('read', namespace, key));
  call.read(request.read, (machine) => {
    if (machine.configHistory(namespace, key, 0, 1).length === 0) throw notFound(namespace, key);
    const header = headerOf(call.replica, machine.revision);
    const versions: DocumentIn[] = [];
    const first = firstVersionOf(machine, request);
    let before = beforeVersion;
    let bytes = 0;
    call.inTurns((current) => {
      const found = current.configHistory(namespace, key, before, 1)[0];
      bytes += found ? documentSize(found, withValues) : 0;
      const fits = found !== undefined && (versions.length === 0 || bytes <= limits.pageBytes);
      if (fits) versions.push({ ...documentOf(found, withValues, call), first: found.version === first });
      before = found?.version ?? 0;
      // Stop at version 1: a next lookup with `before` set to 0 would mean "no bound" and return the newest version
      // again.
      const done = !fits || versions.length === limit || before <= 1;
      if (done) call.reply({ header, versions });
      return done;
    });
  });
}
