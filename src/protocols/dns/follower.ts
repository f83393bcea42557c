/** Keeps the DNS index of all services in sync with this member's applied state. */
import type { Key } from '../../base/ids.js';
import { instanceFromVersion } from '../../core/model/instance.js';
import type { KeyVersion } from '../../core/model/key-version.js';
import { parseInstanceKey } from '../../core/model/registry-keys.js';
import type { Replica } from '../../replica/types.js';
import type { InstanceMirror, InstanceSubscriber } from '../../server/registry/mirror.js';
import { ConsulDirectory } from './consul/directory.js';
import { Directory } from './directory.js';
import { endpointOf } from './endpoints.js';

/** Timeout of one read barrier attempt, and the delay before the next. */
const confirmMs = 5_000;
const pauseMs = 500;

export class RegistryFollower implements InstanceSubscriber {
  readonly task = 'dns';
  private readonly all: Directory;
  readonly consul: ConsulDirectory;
  private complete = false;
  private confirmed = false;
  private stopped = false;
  private cancel: () => void = () => {};
  private unsubscribe: () => void = () => {};

  constructor(
    private readonly replica: Pick<Replica, 'readBarrier'>,
    private readonly instances: InstanceMirror,
    defaultNamespace: string,
    consulNamespace: string,
  ) {
    this.all = new Directory(defaultNamespace);
    this.consul = new ConsulDirectory(consulNamespace);
  }

  /**
   * The DNS index, or undefined until this member has caught up with the cluster once. This keeps a member that returns
   * after a long outage from serving stale instances.
   */
  get directory(): Directory | undefined {
    return this.confirmed && this.complete ? this.all : undefined;
  }

  start(): void {
    this.confirm();
    this.unsubscribe = this.instances.subscribe(this);
  }

  stop(): void {
    this.stopped = true;
    this.cancel();
    this.unsubscribe();
  }

  onInstance(version: KeyVersion): void {
    const name = parseInstanceKey(version.key);
    if (name) this.all.set(name.namespace, name.service, version.key, endpointOf(instanceFromVersion(version)));
    this.consul.set(version);
  }

  onGone(key: Key): void {
    const name = parseInstanceKey(key);
    if (name) this.all.delete(name.namespace, name.service, key);
    this.consul.delete(key);
  }

  onComplete(): void {
    this.complete = true;
  }

  private confirm(): void {
    if (this.stopped) return;
    const waiting = this.replica.readBarrier(performance.now() + confirmMs, (error) => {
      if (!error) {
        this.confirmed = true;
        this.cancel = () => {};
        return;
      }
      const timer = setTimeout(() => this.confirm(), pauseMs);
      this.cancel = () => clearTimeout(timer);
    });
    this.cancel = () => waiting.cancel();
  }
}
