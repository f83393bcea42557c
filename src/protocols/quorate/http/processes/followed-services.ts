/** The services that processes follow on this member. Each has one watch, and its list is encoded once per change. */
import { hash } from 'node:crypto';
import { encodeWhole, type Steps } from '../../../../base/async/steps.js';
import type { Revision } from '../../../../base/ids.js';
import { jsonList } from '../../../../base/json/json-pieces.js';
import { prefixRange } from '../../../../base/ranges.js';
import type { KeyChange } from '../../../../core/machine/types.js';
import { REGISTRY_ROOT, servicePrefix, settingsKey } from '../../../../core/model/registry-keys.js';
import type { Replica } from '../../../../replica/types.js';
import type { Watcher, WatchSink } from '../../../../replica/watch/types.js';
import type { Job } from '../../../../server/call/shared-jobs.js';
import { KeyPages } from '../../../../server/paging/key-pages.js';
import type { ServiceName } from '../../../../server/registry/indexed-service.js';
import { serviceNameOf } from '../../../../server/registry/service-index.js';
import { readInstance } from '../../../../server/registry/stored-instance.js';
import type { Instance } from '../../../../wire/proto/gen/quorate.js';
import { polledStarts } from '../../mass-start.js';
import { serviceSettings } from '../../service.js';
import { balancedList } from '../balanced-list.js';

export interface InstanceList {
  readonly revision: number;
  readonly tag: string;
  readonly isEmpty: boolean;
  /** The entry in a poll's response. */
  readonly entry: Buffer;
}

type Host = Pick<Replica, 'hub' | 'machine'>;

const page = { keysOnly: false, pageKeys: 100, pageBytes: 128 * 1024 };
/** Callers choose their zones freely. */
const maxCachedZones = 16;
/** What a poll costs, and building and sending its list, compared with one socket write of a watch stream. */
const costInWrites = { poll: 4, perBuiltByte: 1 / 1024, perSentByte: 1 / (32 * 1024) };

export class FollowedServices {
  private readonly byPath = new Map<string, FollowedService>();

  constructor(private readonly host: Host) {}

  follow(path: string, onChange: () => void): FollowedService {
    const service = this.byPath.get(path) ?? new FollowedService(this.host, path);
    this.byPath.set(path, service);
    service.listeners.add(onChange);
    return service;
  }

  unfollow(service: FollowedService, onChange: () => void): void {
    service.listeners.delete(onChange);
    if (service.listeners.size > 0) return;
    service.close();
    this.byPath.delete(service.path);
  }
}

export class FollowedService implements WatchSink {
  readonly isOwn = true;
  readonly name: ServiceName;
  readonly listeners = new Set<() => void>();
  changedAt = 0;
  /** The last change that did more than add an instance. */
  urgentAt = 0;
  /** The time that may pass between two responses to a process while instances are only added. */
  intervalMs = 0;
  private listBytes = 0;
  private watcher: Watcher;
  private readonly byZone = new Map<string, InstanceList>();

  /** @param path `namespace/service` */
  constructor(
    private readonly host: Host,
    readonly path: string,
  ) {
    this.name = serviceNameOf(path);
    this.watcher = this.watch();
  }

  /** `changedAt` is complete up to this revision. */
  get revision(): number {
    return this.watcher.deliveredRevision;
  }

  onChanges(revision: Revision, changes: readonly KeyChange[]): boolean {
    const onlyAdds = changes.every(({ current, previous }) => !previous && current.key.startsWith(REGISTRY_ROOT));
    if (onlyAdds) this.intervalMs = polledStarts.intervalMs(this.path, revision, performance.now(), this.deliveryCost);
    this.noteChange(revision, !onlyAdds);
    return true;
  }

  onCompacted(): void {
    this.watcher = this.watch();
    this.noteChange(this.host.machine.revision, true);
  }

  listFor(zone: string): Job<InstanceList> {
    return { name: zone, queue: this.path, steps: () => this.build(zone) };
  }

  close(): void {
    this.watcher.cancel();
  }

  private get deliveryCost(): number {
    const { poll, perBuiltByte, perSentByte } = costInWrites;
    return this.listBytes * perBuiltByte + this.listeners.size * (poll + this.listBytes * perSentByte);
  }

  private watch(): Watcher {
    const { namespace, service } = this.name;
    const settings = { key: settingsKey(namespace, service), end: undefined };
    const ranges = [prefixRange(servicePrefix(namespace, service)), settings];
    return this.host.hub.watch(ranges, this.host.machine.revision, this);
  }

  private noteChange(revision: number, isUrgent: boolean): void {
    this.changedAt = revision;
    if (isUrgent) this.urgentAt = revision;
    this.byZone.clear();
    for (const listener of this.listeners) listener();
  }

  private *build(zone: string): Steps<InstanceList> {
    const cached = this.byZone.get(zone);
    if (cached) return cached;
    const { namespace, service } = this.name;
    const { revision } = this.host.machine;
    const settings = serviceSettings(this.host.machine, namespace, service);
    const pages = new KeyPages([prefixRange(servicePrefix(namespace, service))], revision, page);
    const all: Instance[] = [];
    for (;;) {
      all.push(...pages.next(this.host.machine).map((version) => readInstance(version)));
      if (pages.done) break;
      yield;
    }
    const json = yield* encodeWhole(jsonList(balancedList(all, settings, zone), (each) => JSON.stringify(each)));
    const tag = hash('sha256', json).slice(0, 24);
    const head = `{"name":${JSON.stringify(this.path)},"tag":"${tag}","instances":`;
    const entry = Buffer.concat([Buffer.from(head), json, Buffer.from('}')]);
    this.listBytes = entry.length;
    const list = { revision, tag, isEmpty: json.length === '[]'.length, entry };
    if (revision >= this.changedAt && this.byZone.size < maxCachedZones) this.byZone.set(zone, list);
    return list;
  }
}
