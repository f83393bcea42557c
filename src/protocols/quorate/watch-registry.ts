/** The Watch RPC of `quorate.v1.RegistryService`. */

import { QuorateError } from '../../base/errors.js';
import { limits } from '../../base/limits.js';
import { prefixRange } from '../../base/ranges.js';
import { need } from '../../core/model/grant.js';
import { namespacePrefix, servicePrefix } from '../../core/model/registry-keys.js';
import { checkNamespace, checkRevision, checkServiceName, invalidField } from '../../core/model/validate.js';
import type { Running } from '../../server/call/message-stream.js';
import type { StreamingCall } from '../../server/call/streaming-call.js';
import type { WatchRegistryRequest } from '../../wire/proto/gen/quorate.js';
import { RegistryView } from './registry-view.js';
import { instanceFilter } from './selector.js';
import { subscribe } from './subscribe.js';
import { SettingsWatch } from './watch-settings.js';
import { WatchStream } from './watch-stream.js';

/**
 * Watches the instances of one, several or all services in a namespace until the stream ends.
 * @throws QuorateError INVALID_NAME, INVALID_FIELD
 */
export function watchRegistry(request: WatchRegistryRequest, call: StreamingCall): Running {
  const { namespace, selector, afterRevision } = request;
  checkNamespace(namespace);
  checkServices(request.services, 'services');
  checkServices(request.skipSettings, 'skip_settings');
  const filter = instanceFilter(selector);
  const after = afterRevision === undefined ? undefined : checkRevision(afterRevision, 'after_revision');
  const services = [...new Set(request.services)].sort();
  if (request.withSettings && services.length === 0)
    throw invalidField('with_settings', 'requires at least one service');
  const needs = services.map((service) => need.service('read', namespace, service));
  call.require(...(needs.length > 0 ? needs : [need.services('read', namespace)]));
  const prefixes = services.map((service) => servicePrefix(namespace, service));
  const spans = (services.length > 0 ? prefixes : [namespacePrefix(namespace)]).map(prefixRange);
  const view = new RegistryView(spans, filter);
  const subject = { kind: 'services', namespace, services } as const;
  const instances = subscribe(
    call,
    request.subscriber,
    subject,
    new WatchStream(call, view, request.progressMs, request.allowStale),
    after,
  );
  const withSettings = request.withSettings ? services.filter((each) => !request.skipSettings.includes(each)) : [];
  if (withSettings.length === 0) return instances;
  const settings = new SettingsWatch(call, namespace, withSettings);
  call.attempt(() => settings.start());
  return {
    ...instances,
    cancel: () => {
      settings.cancel();
      instances.cancel();
    },
  };
}

function checkServices(services: readonly string[], field: string): void {
  if (services.length > limits.servicesPerWatch)
    throw new QuorateError(
      'INVALID_FIELD',
      `${field} has ${services.length} entries, but the limit is ${limits.servicesPerWatch}`,
      { field },
    );
  for (const service of services) checkServiceName(service, field);
}
