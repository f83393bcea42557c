/** The evacuations, and the instances that they and remote-preservation.ts have changed. Like ServiceTable, it is derived from the keys. */
import { asBuffer, decodeJson } from '../../../base/bytes.js';
import type { Key, LeaseId } from '../../../base/ids.js';
import { type JsonObject, parseObject } from '../../../base/json/json-object.js';
import { covers, type Evacuation, type EvacuationRecord } from '../../model/evacuation.js';
import type { KeyVersion } from '../../model/key-version.js';
import { EVACUATION_ROOT } from '../../model/registry-keys.js';
import { replaySince } from '../replay-levels.js';
import { conditionOfJson } from './instance-json.js';

/** The part of a ServiceState that decides whether an evacuation applies. */
interface ServiceCounts {
  readonly name: string;
  readonly local: number;
  readonly isCoveredRemotely: boolean;
}

interface HeldCopy {
  readonly lease: LeaseId;
  readonly isUsable: boolean;
}

/** The flags in an instance's JSON, each with the text that saves parsing the instances without it. */
const hints = { evacuated: Buffer.from('"evacuated":true'), heldCopy: Buffer.from('"heldCopy":true') };

export class RegionTable {
  /** By pattern. */
  readonly evacuations = new Map<string, Evacuation>();
  /** These are by `{namespace}/{service}`. */
  private readonly evacuated = new Map<string, Map<Key, true>>();
  private readonly held = new Map<string, Map<Key, HeldCopy>>();
  /** The services with local instances that have yet to be withdrawn or put back. */
  readonly unsettled = new Set<string>();

  /** Not a property, so that the tables of two members compare equal. */
  readonly #level: () => number;

  constructor(level: () => number) {
    this.#level = level;
  }

  onEvacuation({ key, value, deleted, modRevision }: KeyVersion): void {
    const pattern = key.slice(EVACUATION_ROOT.length);
    if (deleted) this.evacuations.delete(pattern);
    else this.evacuations.set(pattern, { ...decodeJson<EvacuationRecord>(value), revision: modRevision });
  }

  onInstance(service: string, version: KeyVersion): void {
    const { key, lease } = version;
    const copy = withFlag(version, 'heldCopy');
    setIn(this.held, service, key, copy && { lease, isUsable: conditionOfJson(copy) === 'preserved' });
    setIn(this.evacuated, service, key, withFlag(version, 'evacuated') && true);
  }

  /** Call this after any change to the service, or to the evacuations. */
  onService(service: ServiceCounts): void {
    const { name, local } = service;
    if ((this.evacuated.get(name)?.size ?? 0) === (this.inEffect(service) ? local : 0)) this.unsettled.delete(name);
    else this.unsettled.add(name);
  }

  isEvacuated(service: string, key: Key): boolean {
    return this.evacuated.get(service)?.has(key) ?? false;
  }

  hasHeldCopies(service: string): boolean {
    return this.held.has(service);
  }

  isHeld(service: string, key: Key): boolean {
    return this.held.get(service)?.has(key) ?? false;
  }

  heldCopies(service: string): Iterable<HeldCopy> {
    return this.held.get(service)?.values() ?? [];
  }

  /** Returns a started evacuation that covers the service. All members pick the same one. */
  covering(service: string): Evacuation | undefined {
    let found: Evacuation | undefined;
    for (const each of this.evacuations.values())
      if (each.started && covers(each, service) && (!found || each.pattern > found.pattern)) found = each;
    return found;
  }

  /** Like `covering`, but only while callers have a healthy remote instance to use instead of the local ones. */
  inEffect({ name, isCoveredRemotely }: ServiceCounts): Evacuation | undefined {
    if (this.evacuations.size === 0) return undefined;
    if (isCoveredRemotely) return this.covering(name);
    if (this.#level() >= replaySince.evacuationFallback) return undefined;
    for (const { isUsable } of this.heldCopies(name)) if (isUsable) return this.covering(name);
    return undefined;
  }
}

function withFlag({ value, deleted }: KeyVersion, flag: keyof typeof hints): JsonObject | undefined {
  const instance = !deleted && asBuffer(value).includes(hints[flag]) ? parseObject(value) : undefined;
  return instance?.[flag] === true ? instance : undefined;
}

function setIn<T>(byService: Map<string, Map<Key, T>>, service: string, key: Key, value: T | undefined): void {
  const values = byService.get(service);
  if (value !== undefined) byService.set(service, (values ?? new Map<Key, T>()).set(key, value));
  else if (values?.delete(key) && values.size === 0) byService.delete(service);
}
