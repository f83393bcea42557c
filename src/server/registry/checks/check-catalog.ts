/** Tracks which instances have health checks, either their own or inherited from their service. */
import type { Key } from '../../../base/ids.js';
import { checkedTargetOf, serviceChecksOf } from '../../../core/model/checked-target.js';
import { checksWithSecrets } from '../../../core/model/health-check.js';
import { instanceFromVersion } from '../../../core/model/instance.js';
import type { KeyVersion } from '../../../core/model/key-version.js';
import { parseInstanceKey, SERVICE_ROOT, servicePrefix } from '../../../core/model/registry-keys.js';
import { type Check, checksOf } from '../../../probes/check.js';
import type { HealthCheck, Instance } from '../../../wire/proto/gen/quorate.js';
import type { InstanceMirror, InstanceSubscriber } from '../mirror.js';

export type CatalogSource = Pick<InstanceMirror, 'subscribe' | 'redeliver' | 'isCurrent'>;

export interface CatalogEntry {
  readonly instance: Instance;
  readonly checks: readonly Check[];
  /** See checkedTargetOf. */
  readonly target: number;
  /** True if only self-preservation keeps the instance. */
  readonly hasExpired: boolean;
}

interface ServiceChecks {
  readonly checks: readonly HealthCheck[];
  /** The same, as they are stored. */
  readonly json: unknown;
}

export interface CheckCatalogListener {
  /** Called whenever an instance with at least one check is added or changed. */
  onChecked(key: Key, entry: CatalogEntry): void;
  /** Called when an instance previously passed to onChecked is removed or has no checks left. */
  onUnchecked(key: Key): void;
  /** Called when all instances have been read. */
  onLoaded?(): void;
}

const checksField = Buffer.from('"checks":');

export class CheckCatalog implements InstanceSubscriber {
  readonly task = 'health-checks';
  private readonly checked = new Set<Key>();
  /** Service-level checks, keyed by the key prefix of the service's instances. */
  private readonly serviceChecks = new Map<Key, ServiceChecks>();
  private unsubscribe: (() => void) | undefined;

  constructor(
    private readonly instances: CatalogSource,
    private readonly listener: CheckCatalogListener,
  ) {}

  /** True if the listener has received everything that this member has applied. */
  get isCurrent(): boolean {
    return this.unsubscribe !== undefined && this.instances.isCurrent(this);
  }

  start(): void {
    this.unsubscribe = this.instances.subscribe(this);
  }

  stop(): void {
    this.unsubscribe?.();
  }

  onSettings(version: KeyVersion): void {
    const [namespace = '', service = ''] = version.key.slice(SERVICE_ROOT.length).split('/', 2);
    const prefix = servicePrefix(namespace, service);
    const before = this.serviceChecks.has(prefix);
    const checks = checksWithSecrets(version);
    if (checks.length > 0) this.serviceChecks.set(prefix, { checks, json: serviceChecksOf(version.value) });
    else this.serviceChecks.delete(prefix);
    if (before || checks.length > 0) this.instances.redeliver(this, prefix);
  }

  onInstance(version: KeyVersion): void {
    const { key } = version;
    const found = this.checkedInstance(version);
    if (found) {
      this.checked.add(key);
      this.listener.onChecked(key, found);
    } else this.onGone(key);
  }

  onGone(key: Key): void {
    if (this.checked.delete(key)) this.listener.onUnchecked(key);
  }

  onComplete(): void {
    this.listener.onLoaded?.();
  }

  /** Returns an instance and its checks, or undefined. Most instances have no checks and are not even parsed. */
  private checkedInstance(version: KeyVersion): CatalogEntry | undefined {
    const inherited = this.checksOfService(version.key);
    const { buffer, byteOffset, byteLength } = version.value;
    if (!inherited && !Buffer.from(buffer, byteOffset, byteLength).includes(checksField)) return undefined;
    const instance = instanceFromVersion(version);
    if (instance.origin && instance.checks.length === 0) return undefined;
    const checks = checksOf(
      instance,
      instance.checks.length > 0 ? checksWithSecrets(version) : (inherited?.checks ?? []),
    );
    if (checks.length === 0) return undefined;
    const target = checkedTargetOf(version.value, inherited?.json);
    return { instance, checks, target, hasExpired: instance.lease !== version.lease };
  }

  private checksOfService(key: Key): ServiceChecks | undefined {
    if (this.serviceChecks.size === 0) return undefined;
    const name = parseInstanceKey(key);
    return name && this.serviceChecks.get(servicePrefix(name.namespace, name.service));
  }
}
