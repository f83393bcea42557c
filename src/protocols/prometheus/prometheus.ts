/**
 * Prometheus HTTP service discovery, which exposes registered instances as target groups
 * (https://prometheus.io/docs/prometheus/latest/http_sd/).
 */

import { encodeText } from '../../base/async/steps.js';
import { QuorateError } from '../../base/errors.js';
import { jsonList } from '../../base/json/json-pieces.js';
import { limits } from '../../base/limits.js';
import { prefixRange } from '../../base/ranges.js';
import { isRemote } from '../../base/registry/origin.js';
import { formatAddress } from '../../base/settings/address.js';
import { need } from '../../core/model/grant.js';
import { isUsable } from '../../core/model/instance.js';
import { healthName, statusName } from '../../core/model/instance-status.js';
import type { KeyVersion } from '../../core/model/key-version.js';
import { namespacePrefix, registrySpan, servicePrefix } from '../../core/model/registry-keys.js';
import { checkNamespace, checkServiceName } from '../../core/model/validate.js';
import type { Calls } from '../../server/call/calls.js';
import { type HttpCall, HttpHandlers } from '../../server/http/http-call.js';
import type { HttpServer } from '../../server/http/http-server.js';
import { textFailure } from '../../server/http/text-failure.js';
import { KeyPages, type Span } from '../../server/paging/key-pages.js';
import { readInstance } from '../../server/registry/stored-instance.js';
import type { Instance } from '../../wire/proto/gen/quorate.js';

export const prometheusPath = '/sd/prometheus';

const pageKeys = 100;

/**
 * The query parameters. `?namespace=` and `?service=` can be repeated and default to all. `?port=` names the port to
 * scrape and defaults to the main port.
 */
interface TargetQuery {
  readonly namespaces: readonly string[];
  readonly services: ReadonlySet<string>;
  readonly port: string | undefined;
}

export function servePrometheus(side: HttpServer, calls: Calls): void {
  new HttpHandlers(side, calls, textFailure).get(prometheusPath, onTargets);
}

/**
 * Serves the targets with a linearizable read. An error is better than stale data, because Prometheus then keeps its
 * current targets.
 */
function onTargets(call: HttpCall): void {
  const wanted = parseQuery(call.query);
  const namespaces = wanted.namespaces.length > 0 ? wanted.namespaces : [undefined];
  call.require(...namespaces.map((namespace) => need.some(need.services('read', namespace))));
  call.readAt(undefined, ({ revision }) => {
    const { permissions } = call;
    const pages = new KeyPages(spansOf(wanted), revision, { keysOnly: false, pageKeys, pageBytes: limits.pageBytes });
    const toJson = (version: KeyVersion): string | undefined => {
      const instance = readInstance(version);
      if (!permissions.allows(need.service('read', instance.namespace, instance.service))) return undefined;
      const group = groupOf(instance, wanted);
      return group && JSON.stringify(group);
    };
    call.inSteps(encodeText(jsonList(versionsIn(pages, call), toJson), call.claim), (body) =>
      call.reply({ status: 200, headers: { 'content-type': 'application/json' }, body }),
    );
  });
}

function* versionsIn(pages: KeyPages, call: HttpCall): Generator<KeyVersion> {
  do yield* pages.next(call.machine);
  while (!pages.done);
}

function parseQuery(query: URLSearchParams): TargetQuery {
  const known = new Set(['namespace', 'service', 'port']);
  for (const name of query.keys())
    if (!known.has(name))
      throw new QuorateError(
        'INVALID_FIELD',
        `unknown query parameter "${name}": the valid parameters are ${[...known].join(', ')}`,
      );
  const namespaces = query.getAll('namespace');
  const services = query.getAll('service');
  for (const namespace of namespaces) checkNamespace(namespace);
  for (const service of services) checkServiceName(service);
  return {
    namespaces: [...new Set(namespaces)].sort(),
    services: new Set(services),
    port: query.get('port') ?? undefined,
  };
}

/**
 * Returns the key ranges of the requested instances. The entire registry is scanned only if no namespace is specified.
 */
function spansOf({ namespaces, services }: TargetQuery): readonly Span[] {
  if (namespaces.length === 0) return [registrySpan];
  const prefixes = namespaces.flatMap((namespace) =>
    services.size === 0
      ? [namespacePrefix(namespace)]
      : [...services].sort().map((service) => servicePrefix(namespace, service)),
  );
  return prefixes.map(prefixRange);
}

interface TargetGroup {
  readonly targets: readonly [string];
  readonly labels: Readonly<Record<string, string>>;
}

/**
 * Builds one target group per instance, because labels apply to a whole group. Returns undefined if the instance is
 * filtered out or lacks the requested port.
 */
function groupOf(instance: Instance, { services, port: portName }: TargetQuery): TargetGroup | undefined {
  const { address, ports } = instance;
  if (services.size > 0 && !services.has(instance.service)) return undefined;
  const named = portName !== undefined && Object.hasOwn(ports, portName) ? ports[portName] : undefined;
  const port = portName === undefined ? instance.port : named;
  if (!port) return undefined;
  return { targets: [formatAddress({ host: address, port })], labels: labelsOf(instance) };
}

/** Labels that start with `__meta_` are available during relabeling and dropped afterward. */
const prefix = '__meta_quorate_';

function labelsOf(instance: Instance): Record<string, string> {
  const { namespace, service, id, address, port, weight, zone, version, status, health, ports, metadata } = instance;
  const labels: Record<string, string> = {
    [`${prefix}namespace`]: namespace,
    [`${prefix}service`]: service,
    [`${prefix}id`]: id,
    [`${prefix}address`]: address,
    [`${prefix}port`]: String(port),
    [`${prefix}weight`]: String(weight),
    [`${prefix}zone`]: zone,
    [`${prefix}version`]: version,
    [`${prefix}status`]: statusName(status) ?? '',
    [`${prefix}health`]: healthName(health) ?? '',
    [`${prefix}usable`]: String(isUsable(instance)),
  };
  if (instance.origin && isRemote(instance)) labels[`${prefix}region`] = instance.origin.name;
  for (const [name, number] of Object.entries(ports)) labels[`${prefix}port_${labelName(name)}`] = String(number);
  for (const [name, value] of Object.entries(metadata)) labels[`${prefix}metadata_${labelName(name)}`] = value;
  return labels;
}

/** Prometheus label names may contain only letters, digits and underscores. */
function labelName(text: string): string {
  return text.replace(/[^A-Za-z0-9_]/g, '_');
}
