/** RPCs for service settings and instance counts. */

import { QuorateError } from '../../base/errors.js';
import type { Revision } from '../../base/ids.js';
import { currentVersion } from '../../core/machine/kv/range-query.js';
import type { StateMachine } from '../../core/machine/state-machine.js';
import { need } from '../../core/model/grant.js';
import { checksWithSecrets } from '../../core/model/health-check.js';
import { servicePrefix, settingsKey } from '../../core/model/registry-keys.js';
import {
  checkSettings,
  type ResolvedSettings,
  settingsFromVersion,
  settingsJson,
} from '../../core/model/service-settings.js';
import {
  checkComment,
  checkLabel,
  checkNamespace,
  checkNotNegative,
  checkOverride,
  checkRequestId,
  checkServiceName,
} from '../../core/model/validate.js';
import type { Access } from '../../server/call/access.js';
import { headerOf } from '../../server/call/header.js';
import type { UnaryCall } from '../../server/call/unary-call.js';
import { scan } from '../../server/paging/scan.js';
import { type CheckRunner, tryChangedChecks } from '../../server/registry/check-change.js';
import { type InstanceRow, readRow } from '../../server/registry/instance-row.js';
import type { ServiceIndex } from '../../server/registry/service-index.js';
import { tallyOf } from '../../server/registry/tally.js';
import type {
  GetServiceRequest,
  GetServiceResponseIn,
  PutServiceRequest,
  PutServiceResponseIn,
  ServiceSettings,
  TryChecksRequest,
  TryChecksResponseIn,
} from '../../wire/proto/gen/quorate.js';

export function onPutService(
  request: PutServiceRequest,
  call: UnaryCall<PutServiceResponseIn>,
  runner?: CheckRunner,
): void {
  const { ifVersion, requestId, tryChecks, author, comment } = request;
  const settings = validSettings(request);
  if (ifVersion !== undefined) checkNotNegative(ifVersion, 'if_version');
  checkLabel(author, 'author');
  checkComment(comment);
  checkOverride(request.override);
  const override = request.override || undefined;
  checkRequestId(requestId);
  const { namespace, name: service } = settings;
  const store = (): void =>
    call.executeAndReply(
      { kind: 'putService', namespace, service, json: settingsJson(settings), ifVersion, author, comment, override },
      requestId,
      'putService',
      ({ version }, header) => ({ header, version }),
    );
  if (!tryChecks || settings.checks.length === 0) {
    store();
    return;
  }
  call.require(need.service('manage', namespace, service));
  call.readAt(undefined, (machine) => {
    // Versions only grow, so the state machine will reject this write, or recognize it as a retry.
    const isOvertaken = ifVersion !== undefined && ifVersion < serviceSettings(machine, namespace, service).version;
    if (isOvertaken) store();
    else tryChangedChecks(call, runner, settings, store);
  });
}

export function onTryChecks(
  request: TryChecksRequest,
  call: UnaryCall<TryChecksResponseIn>,
  runner: CheckRunner,
): void {
  const settings = validSettings(request);
  call.require(need.service('manage', settings.namespace, settings.name));
  call.readAt(undefined, () =>
    tryChangedChecks(call, runner, settings, () => call.reply({ header: headerOf(call.replica, call.revision) })),
  );
}

function validSettings({ settings }: TryChecksRequest): ServiceSettings {
  if (!settings) throw new QuorateError('INVALID_FIELD', 'settings is missing', { field: 'settings' });
  checkSettings(settings);
  return settings;
}

export function onGetService(
  request: GetServiceRequest,
  call: UnaryCall<GetServiceResponseIn>,
  index: ServiceIndex,
): void {
  const { namespace, name } = request;
  checkNamespace(namespace);
  checkServiceName(name, 'name');
  call.require(need.service('read', namespace, name));
  const prefix = servicePrefix(namespace, name);
  call.read(request.read, (machine) => {
    const settings = editableSettings(call, machine, namespace, name);
    const ended = machine.service(namespace, name)?.ended ?? 0;
    const reply = ({ statuses, healths, guardingSinceMs }: ReturnType<typeof tallyOf>, revision: Revision): void =>
      call.reply({ header: headerOf(call.replica, revision), settings, statuses, healths, ended, guardingSinceMs });
    if (index.use().revision >= machine.revision)
      return reply(index.service({ namespace, service: name }).view(tallyOf), machine.revision);
    // Consumers need the settings to start, so do not make them wait until the whole index has loaded.
    const instances: InstanceRow[] = [];
    scan(
      call,
      prefix,
      (version) => void instances.push(readRow(version)),
      (revision) => reply(tallyOf({ instances }), revision),
    );
  });
}

/**
 * Like serviceSettings, but callers who may change the settings also get the secrets of the checks, to write them back.
 */
export function editableSettings(
  call: Access,
  machine: StateMachine,
  namespace: string,
  name: string,
): ResolvedSettings {
  const settings = serviceSettings(machine, namespace, name);
  if (!call.permissions.allows(need.service('manage', namespace, name))) return settings;
  return { ...settings, checks: checksWithSecrets(currentVersion(machine, settingsKey(namespace, name))) };
}

/** Returns a service's settings from this member's local state, with defaults applied. */
export function serviceSettings(machine: StateMachine, namespace: string, name: string): ResolvedSettings {
  return settingsFromVersion(namespace, name, currentVersion(machine, settingsKey(namespace, name)));
}
