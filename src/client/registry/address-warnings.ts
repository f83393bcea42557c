/** Warns about valid addresses that lead a consumer on another host back to that host. */
import { lookup } from 'node:dns/promises';
import type { Log } from '../../base/log.js';
import { isLoopbackAddress, isWildcardAddress } from '../../base/registry/host.js';
import { parseAddress } from '../../base/settings/address.js';
import { warn } from '../warnings.js';
import type { InstanceData } from './instance.js';

const consequence = 'so consumers on other hosts would connect to themselves; register an address that they can reach';
/** Programs may generate service names. */
const maxServices = 1_000;

export class AddressWarnings {
  private readonly wildcardServices = new Set<string>();
  private hasCheckedLoopback = false;

  /** @param endpoints the configured ones */
  constructor(
    private readonly log: Log,
    private readonly endpoints: readonly string[],
  ) {}

  /** Warns about a wildcard address once per service, and about loopback once. */
  check({ namespace, service, id, address }: InstanceData): void {
    const report = (problem: string): void => {
      const message = `the address ${JSON.stringify(address)} ${problem}, ${consequence}`;
      const text = `${namespace}/${service}/${id}: ${message}`;
      warn(this.log, { code: 'QUORATE_INVALID_ADDRESS', message, fields: { namespace, service, id }, text });
    };
    if (typeof address !== 'string') return;
    const { wildcardServices } = this;
    if (isWildcardAddress(address)) {
      if (wildcardServices.has(`${namespace}/${service}`) || wildcardServices.size === maxServices) return;
      wildcardServices.add(`${namespace}/${service}`);
      report('is a wildcard address');
    } else if (!this.hasCheckedLoopback && isLoopbackAddress(address)) {
      this.hasCheckedLoopback = true;
      void isAnyLocal(this.endpoints).then((isLocal) => isLocal || report('is on loopback but the cluster is not'));
    }
  }
}

/** Whether any endpoint leads to this host's loopback interface. A host's own name often does. */
export async function isAnyLocal(endpoints: readonly string[]): Promise<boolean> {
  const isLocal = (host: string) => isLoopbackAddress(host) || isWildcardAddress(host);
  const hosts = endpoints.map((each) => parseAddress(each)?.host ?? each.replace(/:\d+$/, ''));
  if (hosts.some(isLocal)) return true;
  const found = await Promise.all(hosts.map((host) => lookup(host, { all: true }).catch(() => [])));
  return found.flat().some(({ address }) => isLocal(address));
}
