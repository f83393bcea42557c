/** Sends a service's settings on a registry watch, so that load balancers apply a change without waiting to poll. */
import { current } from '../../core/machine/kv/range-query.js';
import type { Change } from '../../core/machine/types.js';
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

  constructor(
    private readonly call: StreamingCall,
    private readonly namespace: string,
    private readonly service: string,
  ) {}

  /** Sends the current settings, and then every change. */
  start(): void {
    const key = settingsKey(this.namespace, this.service);
    const stored = current(this.call.machine, key);
    this.watcher = this.call.watch([{ key, end: undefined }], this.call.revision, this);
    this.send(stored);
  }

  cancel(): void {
    this.watcher?.cancel();
  }

  onChanges(_revision: number, changes: readonly Change[]): boolean {
    const version = changes.at(-1)?.current;
    this.call.attempt(() => this.send(version?.deleted ? undefined : version));
    return true;
  }

  onCompacted(): void {
    this.call.attempt(() => this.start());
  }

  private send(version: KeyVersion | undefined): void {
    const settings = { ...settingsFromVersion(this.namespace, this.service, version), checks: [] };
    const header = headerOf(this.call.replica, this.call.revision);
    // Backpressure: queue nothing more for a client that is not reading. It also polls the settings.
    if (!this.call.write(WatchRegistryResponse.encode({ header, settings }))) this.cancel();
  }
}
