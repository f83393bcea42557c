/** Reads the full names of services and instances, and the separate parts that methods accept in their place. */
import { QuorateError } from '../../base/errors.js';
import type { InstanceRef } from './instance.js';

/** An instance: its full name, such as `prod/web/web-1`, or an object with its service and ID. */
export type InstanceName = string | WithServiceName<InstanceRef>;

/** Data whose `service` is a full name, such as `prod/web`, unless it also has a `namespace`. */
export type WithServiceName<Data> = Omit<Data, 'namespace'> & { readonly namespace?: string | undefined };

/** The arguments of a method that takes a service first. */
export type ServiceArguments<Rest extends unknown[]> = [string, ...Rest] | [string, string, ...Rest];

/** @throws QuorateError INVALID_NAME unless the name has two parts. The member validates their characters. */
export function parseServiceName(name: string): Pick<InstanceRef, 'namespace' | 'service'> {
  const [namespace, service, ...rest] = typeof name === 'string' ? name.split('/') : [];
  if (namespace && service && rest.length === 0) return { namespace, service };
  throw new QuorateError('INVALID_NAME', `'${String(name)}' is not a valid service name: use namespace/service`);
}

/** Returns the arguments with the namespace and the service apart. */
export function splitService<Rest extends unknown[]>(args: ServiceArguments<Rest>): [string, string, ...Rest] {
  const [name, ...rest] = args;
  if (rest[0] !== undefined && typeof rest[0] !== 'object') return args as [string, string, ...Rest];
  const { namespace, service } = parseServiceName(name);
  return [namespace, service, ...(rest as Rest)];
}

/** Returns the data with the namespace and the service apart. */
export function withNamespace<Data extends Omit<WithServiceName<InstanceRef>, 'id'>>(
  data: Data,
): Data & { readonly namespace: string } {
  if (data.namespace != null) return data as Data & { readonly namespace: string };
  return { ...data, ...parseServiceName(data.service) };
}

/** @throws QuorateError INVALID_NAME */
export function parseInstanceName(name: InstanceName): InstanceRef {
  if (typeof name !== 'string') return withNamespace(name);
  const [namespace, service, id, ...rest] = name.split('/');
  if (namespace && service && id && rest.length === 0) return { namespace, service, id };
  throw new QuorateError('INVALID_NAME', `'${name}' is not a valid instance name: use namespace/service/id`);
}
