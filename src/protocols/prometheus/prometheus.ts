/** Prometheus' HTTP service discovery: the registered instances as lists of targets (https://prometheus.io/docs/prometheus/latest/http_sd/). */
import { formatAddress } from '../../base/address.js';
import { QuorateError } from '../../base/errors.js';
import { limits } from '../../base/limits.js';
import { prefixRange } from '../../base/ranges.js';
import { need } from '../../core/model/grant.js';
import { instanceFromVersion, isUsable } from '../../core/model/instance.js';
import { healthName, statusName } from '../../core/model/instance-status.js';
import { namespacePrefix, registrySpan, servicePrefix } from '../../core/model/registry-keys.js';
import { checkNamespace, checkServiceName } from '../../core/model/validate.js';
import type { Calls } from '../../server/call/calls.js';
import { type HttpCall, HttpHandlers } from '../../server/http/http-call.js';
import type { HttpSide } from '../../server/http/http-side.js';
import { textFailure } from '../../server/http/text-failure.js';
import { KeyPages, type Span } from '../../server/paging/key-pages.js';
import type { Instance } from '../../wire/proto/gen/quorate.js';

export const prometheusPath = '/sd/prometheus';

const pageKeys = 100;

/** `?namespace=`, `?service=` (each as often as wanted; none: all) and `?port=`, the name of the port to scrape (none: the instances' own). */
interface Wanted {
  readonly namespaces: readonly string[];
  readonly services: ReadonlySet<string>;
  readonly port: string | undefined;
}

export function servePrometheus(side: HttpSide, calls: Calls): void {
  new HttpHandlers(side, calls, textFailure).get(prometheusPath, onTargets);
}

/** Better no answer than an old one: Prometheus then keeps the targets that it has. */
function onTargets(call: HttpCall): void {
  const wanted = checked(call.query);
  const namespaces = wanted.namespaces.length > 0 ? wanted.namespaces : [undefined];
  call.require(...namespaces.map((namespace) => need.some(need.services('read', namespace))));
  call.readAt(undefined, ({ revision }) => {
    const { rights } = call;
    const pages = new KeyPages(spansOf(wanted), revision, { keysOnly: false, pageKeys, pageBytes: limits.pageBytes });
    const body: Buffer[] = [];
    call.inTurns((machine) => {
      for (const version of pages.next(machine)) {
        const instance = instanceFromVersion(version);
        const group =
          rights.allows(need.service('read', instance.namespace, instance.service)) && groupOf(instance, wanted);
        if (group) body.push(Buffer.from((body.length === 0 ? '[' : ',') + JSON.stringify(group)));
      }
      if (!pages.done) return false;
      body.push(Buffer.from(body.length === 0 ? '[]' : ']'));
      call.reply({ status: 200, headers: { 'content-type': 'application/json' }, body });
      return true;
    });
  });
}

function checked(query: URLSearchParams): Wanted {
  const known = new Set(['namespace', 'service', 'port']);
  for (const name of query.keys())
    if (!known.has(name))
      throw new QuorateError('INVALID_FIELD', `"${name}" means nothing here; there are ${[...known].join(', ')}`);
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

/** Where the wanted instances are: nothing else is read, unless a service is wanted from every namespace. */
function spansOf({ namespaces, services }: Wanted): readonly Span[] {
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

/** A list of its own for every instance, since labels are those of a list. Undefined: it is not wanted, or has no such port, so there is nothing to scrape. */
function groupOf(instance: Instance, { services, port: portName }: Wanted): TargetGroup | undefined {
  const { address, ports } = instance;
  if (services.size > 0 && !services.has(instance.service)) return undefined;
  const named = portName !== undefined && Object.hasOwn(ports, portName) ? ports[portName] : undefined;
  const port = portName === undefined ? instance.port : named;
  if (!port) return undefined;
  return { targets: [formatAddress({ host: address, port })], labels: labelsOf(instance) };
}

/** Names beginning with `__meta_` are for relabelling, and dropped after it. */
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
  for (const [name, number] of Object.entries(ports)) labels[`${prefix}port_${labelName(name)}`] = String(number);
  for (const [name, value] of Object.entries(metadata)) labels[`${prefix}metadata_${labelName(name)}`] = value;
  return labels;
}

/** Label names have letters, digits and underscores. */
function labelName(text: string): string {
  return text.replace(/[^A-Za-z0-9_]/g, '_');
}
