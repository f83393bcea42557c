/** Registered instances that consumers cannot use as they are. */
import type { Occurrence } from './condition.js';
import { counted, namesText } from './text.js';

/** A service's instances whose address is a wildcard, or neither a host name nor an IP address. */
export interface AddressFacts {
  readonly namespace: string;
  readonly service: string;
  readonly instances: readonly { readonly id: string; readonly address: string; readonly isWildcard?: boolean }[];
}

/** A mistake in a shared template can affect every service and instance. */
const maxServices = 20;
const maxInstanceIds = 100;

const problems = [
  {
    isWildcard: false,
    text: 'an address that is not a host name or an IP address',
    remedy: 'consumers add the port to the address, so register only the host, without a scheme, port or path',
  },
  {
    isWildcard: true,
    text: 'a wildcard address',
    remedy: 'a wildcard address leads each consumer to its own host, so register an address that they can reach',
  },
];

export function invalidAddresses(services: readonly AddressFacts[]): Occurrence[] {
  return services.slice(0, maxServices).map(({ namespace, service, instances }) => {
    const subject = `${namespace}/${service}`;
    const which = `${counted(instances.length, 'instance')} of ${subject} ${instances.length === 1 ? 'has' : 'have'}`;
    const names = namesText(instances.map(({ id, address }) => `${id} (${JSON.stringify(address)})`));
    const found = problems.filter(({ isWildcard }) =>
      instances.some((each) => Boolean(each.isWildcard) === isWildcard),
    );
    return {
      subject,
      namespace,
      title: `${which} an invalid address`,
      message: `${which} ${found.map(({ text }) => text).join(', or ')}: ${names}`,
      remedy: found.map(({ remedy }) => remedy).join('; '),
      affected: instances.slice(0, maxInstanceIds).map(({ id }) => id),
    };
  });
}
