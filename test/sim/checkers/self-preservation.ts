/**
 * Checks self-preservation using only the applied changes. Leases that expire together must not empty a service,
 * instances are held only after a mass expiry, or as a service's last during a partition, and no longer than the hold
 * time. Every expired instance is either listed or remembered, unless it was withdrawn. An instance that has not renewed
 * since an outage need not be held while another has.
 */
import type { Key, LeaseId, Revision } from '../../../src/base/ids.js';
import type { SelfPreservationSettings } from '../../../src/base/registry/self-preservation.js';
import type { Batch } from '../../../src/core/machine/batch.js';
import { RESUMPTION_RECORD } from '../../../src/core/machine/leases/resumption.js';
import { NO_SETTINGS, parseSettings } from '../../../src/core/machine/registry/service-settings.js';
import type { ApplyResult, KeyChange } from '../../../src/core/machine/types.js';
import { selfPreservationKey } from '../../../src/core/model/registry-keys.js';
import type { History } from '../history.js';
import type { World } from '../world.js';

class Service {
  guard: SelfPreservationSettings = NO_SETTINGS.guard;
  /** The listed instances. For a held instance, the value is the cluster time by which it must be released. */
  readonly listed = new Map<string, number | undefined>();
  readonly ended = new Set<string>();
  /** The instances that were draining or overridden when they were last stored. */
  readonly withdrawn = new Set<string>();
  /** Each instance's last lease of its own. */
  readonly leases = new Map<string, LeaseId>();
  /** Whether enough instances recovered, or self-preservation was disabled, since the hold began. */
  mayRelease = false;

  get suspects(): number {
    return [...this.listed.values()].filter((until) => until !== undefined).length;
  }
}

/** A service's state before a revision. */
class Before {
  readonly listed: ReadonlyMap<string, number | undefined>;
  readonly ended: ReadonlySet<string>;
  readonly suspects: number;

  constructor(service: Service) {
    this.listed = new Map(service.listed);
    this.ended = new Set(service.ended);
    this.suspects = service.suspects;
  }
}

/** Whether this many expired instances exceed the self-preservation threshold. */
function isEmptied({ off, percent, atLeast }: SelfPreservationSettings, ended: number, all: number): boolean {
  return !off && ended >= atLeast && ended * 100 > percent * all;
}

/** Whether self-preservation may release its instances early. */
function isOver({ guard, listed, ended, suspects }: Service): boolean {
  return guard.off || (listed.size - suspects) * 100 >= (100 - guard.percent) * (listed.size + ended.size);
}

export class SelfPreservationChecker {
  /** How many times self-preservation was triggered. */
  trips = 0;
  private isPartitioned = false;
  private readonly services = new Map<string, Service>();
  private readonly internalLeases = new Set<LeaseId>();
  private readonly renewedAt = new Map<LeaseId, number>();
  private resumedAt = -1;

  constructor(
    private readonly world: World,
    private readonly history: History,
  ) {}

  /** An acknowledged deregistration must remove the instance, regardless of self-preservation. */
  onDeregistered(instance: Key, revision: Revision): void {
    for (const key of [instance, selfPreservationKey(instance)])
      if (this.history.at(key, revision))
        this.world.violated('guards', `${key} was deregistered, but still exists at revision ${revision}`);
  }

  /** Called the first time any member applies an entry. */
  onApplied(batch: Batch, { meta, writes, changes }: ApplyResult): void {
    this.isPartitioned = batch.partitioned === true;
    for (const write of writes) if (write.kind === 'lease' && write.lease?.ofMachine) this.internalLeases.add(write.id);
    for (const write of writes) {
      if (write.kind === 'lease' && write.lease)
        this.renewedAt.set(write.id, write.lease.deadline - write.lease.ttlMs - (write.lease.extendedMs ?? 0));
      else if (write.kind === 'named' && write.name === RESUMPTION_RECORD)
        this.resumedAt = JSON.parse(write.json ?? '{}').last?.clock ?? -1;
    }
    for (const { changes: ofRevision } of changes) this.onRevision(ofRevision, meta.clock, batch.runs.length === 0);
    for (const [name, service] of this.services) {
      for (const [id, until] of service.listed)
        if (until !== undefined && until <= meta.clock)
          this.world.violated(
            'guards',
            `${name}/${id} is still suspect at ${meta.clock}, but should have been removed by ${until}`,
          );
      service.mayRelease = service.suspects > 0 && (service.mayRelease || isOver(service));
    }
  }

  private onRevision(changes: readonly KeyChange[], clock: number, alone: boolean): void {
    const before = new Map<string, Before>();
    for (const { current } of changes) {
      const place = placeOf(current.key);
      if (!place) continue;
      const service = this.of(place.service);
      if (!before.has(place.service)) before.set(place.service, new Before(service));
      if (place.root === 'registry' && !current.deleted) {
        const { status, mark } = JSON.parse(Buffer.from(current.value).toString());
        service.withdrawn[status === 'DRAINING' || mark ? 'add' : 'delete'](place.id);
        if (!this.internalLeases.has(current.lease)) service.leases.set(place.id, current.lease);
      }
      if (place.root === 'service') service.guard = parseSettings(current.value).guard;
      else if (place.root === 'guard') {
        if (current.deleted) service.ended.delete(place.id);
        else service.ended.add(place.id);
      } else if (current.deleted) service.listed.delete(place.id);
      else if (!this.internalLeases.has(current.lease)) service.listed.set(place.id, undefined);
      // Updating a held instance does not extend its hold.
      else service.listed.set(place.id, service.listed.get(place.id) ?? clock + service.guard.holdMs);
    }
    for (const [name, was] of before) this.compare(name, was, this.of(name), clock, alone);
  }

  /** @param alone the entry had no commands, so every change was caused by an expiry */
  private compare(name: string, was: Before, service: Service, clock: number, alone: boolean): void {
    const { listed, ended, guard } = service;
    const isExempt = (id: string) => service.withdrawn.has(id);
    const isRenewed = (id: string) =>
      (this.renewedAt.get(service.leases.get(id) as LeaseId) ?? Infinity) > this.resumedAt;
    const isReplaced = (id: string) => !isRenewed(id) && [...service.leases.keys()].some(isRenewed);
    for (const id of ended)
      if (listed.has(id)) this.world.violated('guards', `${name}/${id} is both listed and remembered as expired`);
    if (alone && !guard.off)
      for (const [id, until] of was.listed)
        if (until === undefined && !listed.has(id) && !ended.has(id) && !isExempt(id))
          this.world.violated('guards', `${name}/${id} expired but was not remembered`);
    if (alone && !service.mayRelease)
      for (const [id, until] of was.listed)
        if (until !== undefined && clock < until && !listed.has(id) && !isReplaced(id))
          this.world.violated('guards', `${name}/${id} was released at ${clock}, but should be held until ${until}`);
    if (was.suspects > 0) return;
    const isCounted = [...ended].some((id) => !was.ended.has(id) && !isReplaced(id));
    if (isCounted && ended.size > was.ended.size && isEmptied(guard, ended.size, ended.size + listed.size))
      this.world.violated(
        'guards',
        `self-preservation did not start although ${ended.size} instances of ${name} expired and ${listed.size} are left`,
      );
    if (service.suspects === 0) return;
    this.trips++;
    const cut = [...listed].filter(([id, until]) => until !== undefined && was.listed.has(id)).length;
    const all = was.ended.size + [...was.listed.keys()].filter((id) => listed.has(id) || !isExempt(id)).length;
    const keepsLast = this.isPartitioned && !guard.off && was.ended.size + cut === all;
    if (!keepsLast && !isEmptied(guard, was.ended.size + cut, all))
      this.world.violated(
        'guards',
        `self-preservation started although only ${was.ended.size + cut} of ${all} instances of ${name} expired`,
      );
  }

  private of(name: string): Service {
    const known = this.services.get(name);
    if (known) return known;
    const service = new Service();
    this.services.set(name, service);
    return service;
  }
}

function placeOf(key: Key): { readonly root: string; readonly service: string; readonly id: string } | undefined {
  const [, quorate, root = '', namespace = '', name = '', id = ''] = key.split('/');
  if (quorate !== 'quorate' || (root !== 'registry' && root !== 'guard' && root !== 'service')) return undefined;
  return { root, service: `${namespace}/${name}`, id };
}
