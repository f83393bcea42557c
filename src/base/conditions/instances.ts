/** Registered instances that consumers cannot use as they are. */
import type { Occurrence } from './condition.js';
import { counted, namesText } from './text.js';

/** A service's instances whose address is neither a host name nor an IP address. */
export interface AddressFacts {
  readonly namespace: string;
  readonly service: string;
  readonly instances: readonly { readonly id: string; readonly address: string }[];
}

/** A mistake in a shared template can affect every service and instance. */
const maxServices = 20;
const maxInstanceIds = 100;

export function invalidAddresses(services: readonly AddressFacts[]): Occurrence[] {
  return services.slice(0, maxServices).map(({ namespace, service, instances }) => {
    const subject = `${namespace}/${service}`;
    const which = `${counted(instances.length, 'instance')} of ${subject} ${instances.length === 1 ? 'has' : 'have'}`;
    const names = namesText(instances.map(({ id, address }) => `${id} (${JSON.stringify(address)})`));
    return {
      subject,
      namespace,
      title: `${which} an invalid address`,
      message: `${which} an address that is not a host name or an IP address: ${names}`,
      remedy: 'consumers add the port to the address, so register only the host, without a scheme, port or path',
      affected: instances.slice(0, maxInstanceIds).map(({ id }) => id),
    };
  });
}
