/** The settings of one service in one cluster, as far as the syncs need them. */
import type { VersionShare } from '../../base/registry/traffic.js';
import type { CallOptions } from '../../client/options.js';
import type { RegistryClient } from '../../client/registry/registry.js';
import type { BalancingSettings, ServiceInfo } from '../../client/registry/service.js';
import { selfPreservationDefaults } from '../../core/model/service-settings.js';

export class WatchedSettings {
  guard: ServiceInfo['guard'] = selfPreservationDefaults;
  split: readonly VersionShare[] = [];
  private version: number | undefined;

  constructor(private readonly onChange: () => void) {}

  get isLoaded(): boolean {
    return this.version !== undefined;
  }

  onGuard(guard: ServiceInfo['guard']): void {
    this.guard = guard;
  }

  onSettings({ routing, version = 0 }: BalancingSettings): void {
    this.split = routing?.split ?? [];
    this.version = version;
    this.onChange();
  }

  /** A member stops sending settings to a watch that has once fallen behind. */
  async poll(registry: RegistryClient, namespace: string, service: string, call: CallOptions): Promise<void> {
    const settings = await registry.getService(namespace, service, call);
    if (settings.version <= (this.version ?? -1)) return;
    this.onGuard(settings.guard);
    this.onSettings(settings);
  }
}
