/** In-memory summary of all services and their instances, for listings. Built on demand and dropped when idle. */

import { setTimeout as pause } from 'node:timers/promises';
import type { Boundary } from '../../../base/faults.js';
import type { Key } from '../../../base/ids.js';
import type { KeyVersion } from '../../../core/model/key-version.js';
import { REGISTRY_ROOT, SERVICE_ROOT, serviceOf } from '../../../core/model/registry-keys.js';
import type { Rights } from '../../../core/model/rights.js';
import type { Replica } from '../../../replica/types.js';
import { staleRead } from '../../../server/call/call.js';
import type { UnaryCall } from '../../../server/call/unary-call.js';
import type { InstanceMirror, InstanceSubscriber, Newest } from '../../../server/registry/mirror.js';
import type { ServiceName } from '../../../wire/http/services.js';
import { readOf } from './fields.js';
import { listedOf } from './instance-state.js';
import { ListedService } from './listed-service.js';
import { Unparsed } from './unparsed.js';

/** How long the catalog is kept after its last use. */
const idleTimeoutMs = 60_000;
/**
 * How often to poll while the in-memory mirror of instances lags. It lags only during a full reload, or when a batch is
 * too large to deliver in one event loop turn.
 */
const lagPollMs = 5;

/** Returns `namespace/service` for an instance key or a service settings key. */
export function servicePathOf(key: Key): string {
  return key.startsWith(SERVICE_ROOT) ? key.slice(SERVICE_ROOT.length) : serviceOf(key, REGISTRY_ROOT.length);
}

export function serviceNameOf(path: string): ServiceName {
  const [namespace = '', service = ''] = path.split('/');
  return { namespace, service };
}

export class Catalog implements InstanceSubscriber {
  readonly task = 'service-catalog';
  private readonly listed = new Map<string, ListedService>();
  private readonly unparsed = new Unparsed((version) => this.boundary.retry(version.key, () => this.list(version)));
  /**
   * Contains exceptions from parsing instances. The catalog parses them lazily on read, so the instance mirror's own
   * error handling does not cover that.
   */
  private readonly boundary: Boundary;
  private readonly unsubscribe: () => void;

  constructor(
    private readonly replica: Pick<Replica, 'machine' | 'faults'>,
    private readonly mirror: InstanceMirror,
  ) {
    this.boundary = replica.faults.boundary(this.task);
    this.unsubscribe = mirror.subscribe(this);
  }

  close(): void {
    this.unsubscribe();
    this.boundary.clearAll();
  }

  /** The catalog includes every change up to this revision. */
  get revision(): number {
    return this.mirror.revision;
  }

  /** Services keyed by `namespace/service`. Do not hold the map across event loop turns. */
  get services(): ReadonlyMap<string, ListedService> {
    this.unparsed.flush();
    return this.listed;
  }

  /** Returns a service with no instances if the name is unknown. */
  service({ namespace, service }: ServiceName): ListedService {
    return this.services.get(`${namespace}/${service}`) ?? new ListedService({ namespace, service });
  }

  /** Returns the services that these permissions allow reading, sorted by name. */
  visibleTo(rights: Rights): ListedService[] {
    return [...this.services.keys()]
      .sort()
      .flatMap((path) => this.services.get(path) ?? [])
      .filter((service) => service.isVisibleTo(rights));
  }

  onInstance(version: KeyVersion, newest: Newest): void {
    this.unparsed.add(version, newest);
  }

  onGone(key: Key): void {
    this.unparsed.flush();
    this.boundary.clear(key);
    this.unlist(key);
  }

  onSettings({ key, modRevision, deleted }: KeyVersion): void {
    this.unparsed.flush();
    this.change(key, modRevision, (service) => {
      service.hasSettings = !deleted;
    });
  }

  private list(version: KeyVersion): void {
    try {
      const listed = listedOf(version);
      this.change(version.key, version.modRevision, ({ instances }) => instances.set(listed.own.id, listed));
    } catch (error) {
      this.unlist(version.key);
      throw error;
    }
  }

  private unlist(key: Key): void {
    const id = key.slice(key.lastIndexOf('/') + 1);
    this.change(key, this.replica.machine.revision, ({ instances }) => instances.delete(id));
  }

  private change(key: Key, revision: number, edit: (service: ListedService) => void): void {
    const path = servicePathOf(key);
    const service = this.listed.get(path) ?? new ListedService(serviceNameOf(path));
    edit(service);
    service.onChanged(revision);
    if (service.hasSettings || service.instances.size > 0) this.listed.set(path, service);
    else this.listed.delete(path);
  }
}

export class SharedCatalog {
  private open: { readonly catalog: Catalog; readonly expiry: NodeJS.Timeout } | undefined;

  constructor(
    private readonly replica: Pick<Replica, 'machine' | 'faults'>,
    private readonly mirror: InstanceMirror,
  ) {}

  /** Returns the catalog, building it if needed. Do not hold it across event loop turns. */
  use(): Catalog {
    this.open ??= {
      catalog: new Catalog(this.replica, this.mirror),
      expiry: setTimeout(this.drop, idleTimeoutMs).unref(),
    };
    this.open.expiry.refresh();
    return this.open.catalog;
  }

  /** Calls `read` once the catalog meets the requested read consistency. */
  read<Res extends object>(
    call: UnaryCall<Res>,
    input: { readonly stale?: boolean },
    read: (catalog: Catalog) => void,
  ): void {
    call.read(readOf(input), ({ revision }) => {
      const poll = (): void => {
        const catalog = this.use();
        if (catalog.revision >= revision) read(catalog);
        else call.after(pause(lagPollMs), () => call.readAt(staleRead, poll));
      };
      poll();
    });
  }

  private readonly drop = (): void => {
    this.open?.catalog.close();
    this.open = undefined;
  };
}
