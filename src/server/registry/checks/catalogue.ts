/** Which instances have checks, of their own or of their service. */
import type { Key } from '../../../base/ids.js';
import { checksWithSecrets } from '../../../core/model/health-check.js';
import { instanceFromVersion } from '../../../core/model/instance.js';
import type { KeyVersion } from '../../../core/model/key-version.js';
import { parseInstanceKey, SERVICE_ROOT, servicePrefix } from '../../../core/model/registry-keys.js';
import type { HealthCheck, Instance } from '../../../wire/proto/gen/quorate.js';
import type { InstanceMirror, InstanceSubscriber } from '../mirror.js';
import { type Check, checksOf } from './check.js';

export interface CatalogueListener {
  /** The instance has these checks, at least one; called for every change of it. */
  onChecked(key: Key, instance: Instance, checks: readonly Check[]): void;
  /** An instance of which onChecked was told is gone, or has no checks any more. */
  onUnchecked(key: Key): void;
}

const checksField = Buffer.from('"checks":');

export class Catalogue implements InstanceSubscriber {
  readonly task = 'health-checks';
  private readonly checked = new Set<Key>();
  /** Checks of services for all their instances, by prefix of the instances' keys. */
  private readonly ofServices = new Map<Key, readonly HealthCheck[]>();
  private unsubscribe: () => void = () => {};

  constructor(
    private readonly instances: InstanceMirror,
    private readonly listener: CatalogueListener,
  ) {}

  start(): void {
    this.unsubscribe = this.instances.subscribe(this);
  }

  stop(): void {
    this.unsubscribe();
  }

  onSettings(version: KeyVersion): void {
    const [namespace = '', service = ''] = version.key.slice(SERVICE_ROOT.length).split('/', 2);
    const prefix = servicePrefix(namespace, service);
    const before = this.ofServices.has(prefix);
    const checks = checksWithSecrets(version);
    if (checks.length > 0) this.ofServices.set(prefix, checks);
    else this.ofServices.delete(prefix);
    if (before || checks.length > 0) this.instances.tellAgain(this, prefix);
  }

  onInstance(version: KeyVersion): void {
    const { key } = version;
    const found = this.checkedInstance(version);
    if (found) {
      this.checked.add(key);
      this.listener.onChecked(key, found.instance, found.checks);
    } else this.onGone(key);
  }

  onGone(key: Key): void {
    if (this.checked.delete(key)) this.listener.onUnchecked(key);
  }

  /** Most instances have no checks: these are not even parsed. */
  private checkedInstance(version: KeyVersion): { instance: Instance; checks: readonly Check[] } | undefined {
    const ofService = this.checksOfService(version.key);
    const { buffer, byteOffset, byteLength } = version.value;
    if (ofService.length === 0 && !Buffer.from(buffer, byteOffset, byteLength).includes(checksField)) return undefined;
    const instance = instanceFromVersion(version);
    // One whose lease has ended is nobody's to check.
    if (instance.lease !== version.lease) return undefined;
    const checks = checksOf(instance, instance.checks.length > 0 ? checksWithSecrets(version) : ofService);
    return checks.length > 0 ? { instance, checks } : undefined;
  }

  private checksOfService(key: Key): readonly HealthCheck[] {
    if (this.ofServices.size === 0) return [];
    const name = parseInstanceKey(key);
    return (name && this.ofServices.get(servicePrefix(name.namespace, name.service))) ?? [];
  }
}
