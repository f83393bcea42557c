/**
 * Translates Eureka writes from clients and peers for the registrar. Callers must have passed a read barrier.
 *
 * The leader replicates changes to peers, and can tell where a change came from only by looking at the state. Instances
 * and overrides therefore record their source, and before either is removed, its source is updated to the remover.
 */
import { isDeepStrictEqual } from 'node:util';
import { type LeaseId, NO_LEASE } from '../../base/ids.js';
import { sanitizeName } from '../../core/model/sanitize-name.js';
import type { Replica } from '../../replica/types.js';
import { type InstanceName, Registrar, type Submit } from '../../server/registry/registrar.js';
import type { Context } from './context.js';
import { type Details, type Entry, findEntry, type Name, type Source, serviceOfApp } from './entry.js';
import type { Registration } from './registration.js';
import { type Status, statusOverrideOf, toNative } from './status.js';
import { type Stored, storedJson } from './stored.js';

type Update = (details: Details) => Details;

/** The operator name recorded in status overrides, by source. */
export const operators: Readonly<Record<Source, string>> = { client: 'eureka', peer: 'eureka-peer' };
/**
 * The reason written to an override just before a peer's request removes it. It is stored and compared by members of
 * other versions, so it must not change.
 */
export const endedByPeer = 'a peer ends the override';

/** Whether a heartbeat can renew the instance. If not, the instance must re-register. */
export function isRenewable({ source, details }: Pick<Entry, 'source' | 'details'>, dirtyAtMs = 0): boolean {
  return source !== undefined && details.status !== 'UNKNOWN' && dirtyAtMs <= details.lastDirtyTimestamp;
}

export function hasPeersStatusOverride(entry: Entry): boolean {
  return entry.instance.mark?.operatorName === operators.peer;
}

/**
 * Applies Eureka writes to the registry. Methods that return a boolean resolve to false if the instance does not exist.
 */
export class EurekaWriter {
  private readonly replica: Replica;
  private readonly namespace: string;
  private readonly registrar: Registrar;

  constructor(
    { calls, namespace }: Context,
    private readonly source: Source,
    submit: Submit,
  ) {
    this.replica = calls.replica;
    this.namespace = namespace;
    this.registrar = new Registrar(calls.replica, submit);
  }

  find(name: Name): Entry | undefined {
    return findEntry(this.replica.machine, this.namespace, name);
  }

  async register(registration: Registration): Promise<void> {
    const { ipAddr, details, overriddenStatus } = registration;
    const { source } = this;
    const known = this.find(details);
    if (known && this.isProtected(known)) return;
    const isAlive = known?.source !== undefined && (await this.registrar.renew(known.lease));
    if (isAlive && known.details.lastDirtyTimestamp > details.lastDirtyTimestamp) return;
    const override = source === 'peer' ? statusOverrideOf(overriddenStatus) : undefined;
    const instanceName = known
      ? known.instance
      : { namespace: this.namespace, service: serviceOfApp(details.app), id: sanitizeName(details.id) };
    if (!known) await this.registrar.dropLeftoverStatusOverride(instanceName, Object.values(operators));
    // A Eureka peer sends only the effective status, so an override hides the status that the instance reported. Assume
    // that it is UP, but only if an override is already in effect here, so that the instance does not briefly receive
    // traffic.
    const isCovered = override === details.status;
    const status = isCovered && known?.override ? 'UP' : details.status;
    const { metadata } = source === 'peer' && known && isRepeat(registration, known) ? known.stored : registration;
    await this.store(
      instanceName,
      { ipAddr, metadata, details: { ...details, status }, source },
      isAlive ? known : undefined,
    );
    if (source === 'peer') await this.followStatusOverride(details, override, isCovered);
  }

  /**
   * Renews an instance's lease.
   * @param update transforms the details if the instance is renewed
   * @returns the local entry if the sender is a peer with an older registration
   */
  async heartbeat(name: Name, dirtyAtMs: number | undefined, update?: Update): Promise<boolean | Entry> {
    const entry = this.find(name);
    if (!entry || !isRenewable(entry, dirtyAtMs)) return false;
    if (this.source === 'peer' && dirtyAtMs !== undefined && dirtyAtMs < entry.details.lastDirtyTimestamp) return entry;
    if (!(await this.registrar.renew(entry.lease))) return false;
    await this.amend(name, update);
    return true;
  }

  async cancel(name: Name): Promise<boolean> {
    const entry = this.find(name);
    if (!entry || this.isProtected(entry)) return false;
    await this.amend(name);
    return this.registrar.leave(entry.instance, NO_LEASE);
  }

  async overrideStatus(name: Name, status: Status): Promise<boolean> {
    const entry = this.find(name);
    if (!entry) return false;
    return status === 'UP' ? this.release(entry, status) : this.setStatusOverride(entry.instance, status);
  }

  /**
   * Removes an instance's status override.
   * @param status the instance's new status, if it was registered through the Eureka API
   */
  async endStatusOverride(name: Name, status: Status): Promise<boolean> {
    const entry = this.find(name);
    return entry?.override ? this.release(entry, status) : entry !== undefined;
  }

  /** A peer may not replace or remove an instance registered through another protocol, because it holds only a copy. */
  private isProtected(entry: Entry): boolean {
    return this.source === 'peer' && entry.source === undefined;
  }

  private async store(instanceName: InstanceName, stored: Stored, alive: Entry | undefined): Promise<void> {
    if (alive?.details.durationInSecs === stored.details.durationInSecs) {
      // Round-trip through JSON, because the stored form has no undefined fields.
      if (isDeepStrictEqual(storedOf(alive), JSON.parse(JSON.stringify(stored)))) return;
      if (await this.write(instanceName, stored, alive.lease, Date.now())) return;
    }
    await this.write(instanceName, stored, NO_LEASE, Date.now());
  }

  /**
   * Updates an instance's source and details. The write reuses the existing lease, so it cannot resurrect a
   * concurrently removed instance.
   */
  private async amend(name: Name, update: Update = (details) => details): Promise<void> {
    const entry = this.find(name);
    if (!entry?.source) return;
    const details = update(entry.details);
    if (entry.source === this.source && isDeepStrictEqual(details, entry.details)) return;
    const stored = { ...storedOf(entry), details, source: this.source };
    await this.write(entry.instance, stored, entry.lease, entry.instance.registeredAtMs);
  }

  private async release(entry: Entry, status: Status): Promise<boolean> {
    if (status !== entry.details.status) await this.amend(entry.details, (details) => ({ ...details, status }));
    if (!entry.override) return true;
    if (this.source === 'peer') await this.setStatusOverride(entry.instance, entry.override, endedByPeer);
    return this.setStatusOverride(entry.instance, 'UP');
  }

  /** Applies the override from a peer's registration, unless an override was set on this cluster. */
  private async followStatusOverride(name: Name, override: Status | undefined, isCovered: boolean): Promise<void> {
    const entry = this.find(name);
    if (!entry) return;
    if (lacksStatusOverride(entry, override))
      await (override ? this.setStatusOverride(entry.instance, override) : this.release(entry, entry.details.status));
    if (isCovered) await this.amend(name, (details) => ({ ...details, status: 'UP' }));
  }

  private async setStatusOverride(instanceName: InstanceName, status: Status, reason = ''): Promise<boolean> {
    // A peer's override is in effect there already, so rejecting it would only make the registries disagree.
    const force = this.source === 'peer';
    return this.registrar.overrideStatus(instanceName, toNative(status), operators[this.source], reason, force);
  }

  private async write(instanceName: InstanceName, stored: Stored, lease: LeaseId, atMs: number): Promise<boolean> {
    const ttlMs = stored.details.durationInSecs * 1_000;
    return !(await this.registrar.register(instanceName, storedJson(instanceName, stored, atMs), lease, ttlMs)).lost;
  }
}

/**
 * Whether the local override differs from the peer's and should follow it. An override set on this cluster takes
 * precedence.
 */
export function lacksStatusOverride(entry: Entry, ofPeer: Status | undefined): boolean {
  return entry.override !== ofPeer && (!entry.override || hasPeersStatusOverride(entry));
}

/**
 * Whether a registration is a retry. Eureka resends a batch after a timeout, which must not undo metadata added since
 * then. Metadata updates do not change the timestamp.
 */
function isRepeat({ details, metadata }: Registration, known: Entry): boolean {
  if (details.lastDirtyTimestamp !== known.details.lastDirtyTimestamp) return false;
  return Object.entries(metadata).every(([key, value]) => known.stored.metadata[key] === value);
}

function storedOf({ instance, stored, details, source }: Entry) {
  return { ipAddr: instance.address, metadata: stored.metadata, details, source };
}
