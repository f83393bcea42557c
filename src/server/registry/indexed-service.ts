import type { Key } from '../../base/ids.js';
import { withheldVersions } from '../../base/registry/withheld.js';
import { need, type RequiredPermission } from '../../core/model/grant.js';
import type { KeyVersion } from '../../core/model/key-version.js';
import { splitOf } from '../../core/model/service-settings.js';
import type { InstanceRow } from './instance-row.js';

export interface ServiceName {
  readonly namespace: string;
  readonly service: string;
}

/** A service in the index. Only the index changes it. */
export class IndexedService {
  readonly instances = new Map<Key, InstanceRow>();
  /** The permission required to read the service. */
  readonly need: RequiredPermission;
  /** The stored settings, if there are any. */
  settings: KeyVersion | undefined;
  /** The revision of the service's last change. */
  revision = 0;
  private views: Map<object, unknown> | undefined;

  constructor(readonly name: ServiceName) {
    this.need = need.service('read', name.namespace, name.service);
  }

  /** Returns an adapter's view of the service. It is cached under the function until the service changes. */
  view<View>(build: (service: IndexedService) => View): View {
    this.views ??= new Map();
    if (!this.views.has(build)) this.views.set(build, build(this));
    return this.views.get(build) as View;
  }

  /** Whether the traffic split gives the instances of this version no traffic. */
  withholds(version: string): boolean {
    return this.settings !== undefined && this.view(withheldOf).has(version);
  }

  onChanged(revision: number): void {
    this.revision = Math.max(this.revision, revision);
    this.views = undefined;
  }
}

function withheldOf({ instances, settings }: IndexedService): ReadonlySet<string> {
  return withheldVersions(instances.values(), splitOf(settings));
}
