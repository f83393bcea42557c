/** Sends services' settings on a registry watch, so that load balancers apply a change without waiting to poll. */
import { present } from '../../base/assert.js';
import type { Key } from '../../base/ids.js';
import { currentVersion } from '../../core/machine/kv/range-query.js';
import type { KeyChange } from '../../core/machine/types.js';
import type { KeyVersion } from '../../core/model/key-version.js';
import { settingsKey } from '../../core/model/registry-keys.js';
import { settingsFromVersion } from '../../core/model/service-settings.js';
import type { Watcher, WatchSink } from '../../replica/watch/types.js';
import { headerOf } from '../../server/call/header.js';
import type { StreamingCall } from '../../server/call/streaming-call.js';
import { WatchRegistryResponse } from '../../wire/proto/gen/quorate.js';

export class SettingsWatch implements WatchSink {
  /** The watch of the instances is the one that counts as the client's. */
  readonly isOwn = true;
  private watcher: Watcher | undefined;
  /** The services by the key of their settings. */
  private readonly services: ReadonlyMap<Key, string>;

  constructor(
    private readonly call: StreamingCall,
    private readonly namespace: string,
    services: readonly string[],
  ) {
    this.services = new Map(services.map((service) => [settingsKey(namespace, service), service]));
  }

  /** Sends the current settings, and then every change. */
  start(): void {
    const keys = [...this.services.keys()];
    const ranges = keys.map((key) => ({ key, end: undefined }));
    this.watcher = this.call.watch(ranges, this.call.revision, this);
    for (const key of keys) this.send(key, currentVersion(this.call.machine, key));
  }

  cancel(): void {
    this.watcher?.cancel();
  }

  onChanges(_revision: number, changes: readonly KeyChange[]): boolean {
    this.call.attempt(() => {
      for (const { current: version } of changes) this.send(version.key, version.deleted ? undefined : version);
    });
    return true;
  }

  onCompacted(): void {
    this.call.attempt(() => this.start());
  }

  private send(key: Key, version: KeyVersion | undefined): void {
    const service = present(this.services.get(key), 'only the keys of the services are watched');
    const settings = { ...settingsFromVersion(this.namespace, service, version), checks: [] };
    const header = headerOf(this.call.replica, this.call.revision);
    // Backpressure: queue nothing more for a client that is not reading. It also polls the settings.
    if (!this.call.write(WatchRegistryResponse.encode({ header, settings }))) this.cancel();
  }
}
