/**
 * Maps xDS resource names to services. A target's listener, routes, cluster and endpoints all have the name that the
 * program dials. Names look like DNS names, but they are case-sensitive and their meaning does not depend on which
 * services exist, so that calls never move to a service with a similar name.
 */
import { isName, isPortName } from '../../core/model/validate.js';

export interface Target {
  readonly namespace: string;
  readonly service: string;
  /** The named port, or undefined for the main port. */
  readonly port: string | undefined;
}

/** The name of the routes with a virtual host for each service of a proxy's namespace. No service can have it. */
export const allServices = '_services';

const portPrefix = /^_([^.]+)\._tcp\./;
/** The optional DNS suffix. In its numeric form, it gives the number of labels in the namespace. */
const zoneSuffix = /\.(?:service|([1-9]\d?))\.quorate$/;

/** Returns undefined if the name is malformed. */
export function parseTarget(name: string, defaultNamespace: string): Target | undefined {
  const port = portPrefix.exec(name)?.[1];
  const rest = name.replace(portPrefix, '');
  const count = zoneSuffix.exec(rest)?.[1];
  const labels = rest.replace(zoneSuffix, '').split('.');
  const isBare = count === undefined && labels.length === 1;
  const namespace = isBare ? defaultNamespace : labels.splice(-Number(count ?? 1)).join('.');
  const service = labels.join('.');
  if (!isName(namespace) || !isName(service) || (port !== undefined && !isPortName(port))) return undefined;
  return { namespace, service, port };
}

/** Returns the shortest name that identifies a service and its namespace. */
export function nameOf(namespace: string, service: string): string {
  const name = `${service}.${namespace}`;
  const labels = namespace.split('.').length;
  return labels === 1 && !zoneSuffix.test(name) ? name : `${name}.${labels}.quorate`;
}

/** Returns the lowercase host names that select a service. Only services that differ in case have one in common. */
export function hostNamesOf(namespace: string, service: string, defaultNamespace: string): string[] {
  const [ownNamespace, ownService] = [namespace.toLowerCase(), service.toLowerCase()];
  const full = `${ownService}.${ownNamespace}`;
  const stems = namespace === defaultNamespace ? [full, ownService] : [full];
  const names = stems.flatMap((stem) => [stem, `${stem}.service.quorate`]);
  return [...new Set([...names, `${full}.${namespace.split('.').length}.quorate`])].filter((name) => {
    const target = parseTarget(name, ownNamespace);
    return target?.namespace === ownNamespace && target.service === ownService;
  });
}
