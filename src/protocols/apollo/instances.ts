/** Links Apollo clients, which register nothing, to service instances, so that canary analysis sees their health. */
import { limits } from '../../base/limits.js';
import { prefixRange } from '../../base/ranges.js';
import type { StateMachine } from '../../core/machine/state-machine.js';
import type { ConsumerInstance } from '../../core/model/consumer.js';
import { instanceKey } from '../../core/model/registry-keys.js';
import { KeyPages } from '../../server/paging/key-pages.js';
import { readInstance } from '../../server/registry/stored-instance.js';

type ByAddress = ReadonlyMap<string, readonly ConsumerInstance[]>;

const page = { keysOnly: false, pageKeys: 1_000, pageBytes: limits.pageBytes };

export class InstanceFinder {
  /** Valid at `revision`, so that one round of canary analysis reads each service once. */
  private readonly services = new Map<string, ByAddress>();
  private revision = 0;

  constructor(
    private readonly replica: { readonly machine: StateMachine },
    private readonly serviceNamespaces: readonly string[],
  ) {}

  /** Returns the instances at the client's address whose service is named after its app. */
  find(namespace: string, app: string, ip: string): ConsumerInstance[] {
    const names = [...new Set([app, app.toLowerCase()])];
    return [...new Set([namespace, ...this.serviceNamespaces])]
      .flatMap((each) => names.flatMap((service) => this.byAddress(each, service)?.get(ip) ?? []))
      .slice(0, limits.consumerInstances);
  }

  private byAddress(namespace: string, service: string): ByAddress | undefined {
    const { machine } = this.replica;
    if (machine.revision !== this.revision) this.services.clear();
    this.revision = machine.revision;
    if (!machine.service(namespace, service)) return undefined;
    const name = `${namespace}/${service}`;
    const found = this.services.get(name) ?? readInstances(machine, namespace, service);
    this.services.set(name, found);
    return found;
  }
}

function readInstances(machine: StateMachine, namespace: string, service: string): ByAddress {
  const found = new Map<string, ConsumerInstance[]>();
  const pages = new KeyPages([prefixRange(instanceKey(namespace, service, ''))], machine.revision, page);
  while (!pages.done)
    for (const { id, address } of pages.next(machine).map(readInstance)) {
      const instance = { service: `${namespace}/${service}`, instance: id };
      if (!found.get(address)?.push(instance)) found.set(address, [instance]);
    }
  return found;
}
