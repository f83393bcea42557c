/** Finds the instances with an invalid or wildcard address. It keeps only those, so it needs no service index in memory. */
import { within } from '../../base/async/timers.js';
import type { AddressFacts } from '../../base/conditions/instances.js';
import type { Key } from '../../base/ids.js';
import { parseObject } from '../../base/json/json-object.js';
import { isValidAddress, isWildcardAddress } from '../../base/registry/host.js';
import { need } from '../../core/model/grant.js';
import type { KeyVersion } from '../../core/model/key-version.js';
import type { Permissions } from '../../core/model/permissions.js';
import { parseInstanceKey } from '../../core/model/registry-keys.js';
import type { InstanceSubscriber } from '../registry/mirror.js';
import type { ServiceIndex } from '../registry/service-index.js';

/** A busy member must still report its other conditions, so a request waits only this long for the first scan. */
const maxLoadMs = 2_000;

export class InvalidAddresses implements InstanceSubscriber {
  readonly task = 'service-catalog';
  private readonly addresses = new Map<Key, string>();
  private isStarted = false;
  private onLoaded = (): void => {};
  private readonly loaded = new Promise<void>((resolve) => {
    this.onLoaded = resolve;
  });

  constructor(private readonly index: Pick<ServiceIndex, 'followRecords'>) {}

  /** Starts following the instances on first use. */
  start(): void {
    if (this.isStarted) return;
    this.isStarted = true;
    this.index.followRecords(this);
  }

  async load(): Promise<void> {
    this.start();
    await within(this.loaded, maxLoadMs);
  }

  /** Returns the services that the caller may read, in order of their keys. */
  facts(permissions: Permissions): AddressFacts[] {
    const services = new Map<string, AddressFacts & { instances: AddressFacts['instances'][number][] }>();
    for (const [key, address] of [...this.addresses].sort(([a], [b]) => (a < b ? -1 : 1))) {
      const name = parseInstanceKey(key);
      if (!name) continue;
      const { namespace, service, instance: id } = name;
      const facts = services.get(`${namespace}/${service}`) ?? { namespace, service, instances: [] };
      services.set(`${namespace}/${service}`, facts);
      facts.instances.push({ id, address, isWildcard: isWildcardAddress(address) });
    }
    return [...services.values()].filter(({ namespace, service }) =>
      permissions.allows(need.service('read', namespace, service)),
    );
  }

  onInstance({ key, value }: KeyVersion): void {
    // Some protocols allow an instance without an address.
    const address = parseObject(value)?.address;
    if (typeof address === 'string' && address !== '' && (!isValidAddress(address) || isWildcardAddress(address)))
      this.addresses.set(key, address);
    else this.addresses.delete(key);
  }

  onGone(key: Key): void {
    this.addresses.delete(key);
  }

  onComplete(): void {
    this.onLoaded();
  }
}
