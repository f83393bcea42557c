/**
 * Keeps the znodes under the base paths and the service registry in agreement. It runs just before each revision is
 * committed, so it sees the writes of every protocol, and no reader sees one side without the other.
 *
 * - A *registered* znode is a key whose data describes an instance. The instance is stored on the znode's lease.
 * - A *derived* znode shows any other usable instance. It has a metadata record, but no key.
 */

import { ANONYMOUS, type Key, MEMBER, type Principal } from '../../../../base/ids.js';
import { type JsonObject, parseObject } from '../../../../base/json/json-object.js';
import { isInService } from '../../../../base/registry/condition.js';
import type { BasePath } from '../../../../base/settings/base-paths.js';
import { instancePermission } from '../../../model/instance-permission.js';
import type { KeyVersion } from '../../../model/key-version.js';
import { verbatim } from '../../../model/messages/message.js';
import { parseInstanceKey, REGISTRY_ROOT, selfPreservationKey } from '../../../model/registry-keys.js';
import type { DerivedLink, InstanceLink } from '../../../model/znode.js';
import { storeRegistration } from '../../commands/register.js';
import type { Parts } from '../../parts.js';
import { checkReplacementQuota, demandOf } from '../../quotas/demand.js';
import { conditionOfJson } from '../../registry/instance-json.js';
import { deleteLeased } from '../../registry/status-overrides.js';
import type { KeyChange } from '../../types.js';
import { digestOf, hasUriHost, payloadFormatOf } from './derived-data.js';
import { DISCOVERY_KEY, derivedPath, type InstanceZnode, instanceZnodeOf, readBasePaths } from './paths.js';
import { readRegistration, sourceOf, type ZnodeSource } from './registration.js';
import { advanceSweep, SWEEP_KEY, startSweep } from './sweep.js';
import type { DiscoveryView, Registration } from './types.js';

/** Why a sweep does not register a valid znode. */
const obstacles = {
  taken: 'another registration has its service and ID; write the znode again to replace that one',
  unknownCreator: 'its creator is unknown; write it again as a user with `service register`',
};
const maxSkipped = 100;

export class Discovery implements DiscoveryView {
  paths: readonly BasePath[] = [];
  /** True while this class writes, so that it does not react to its own changes. */
  private isWriting = false;
  private instancesInRevision = 0;
  /** The reasons why recent znodes stayed ordinary. They are only for the log, and not part of the replicated state. */
  private skipped = new Map<Key, string>();

  constructor(private readonly getParts: () => Parts) {}

  private get parts(): Parts {
    return this.getParts();
  }

  get isSweeping(): boolean {
    return this.parts.keys.index.get(SWEEP_KEY)?.live === true;
  }

  /** Called for every key version of a snapshot, in revision order. */
  load({ key, value }: KeyVersion): void {
    if (key === DISCOVERY_KEY) this.paths = readBasePaths(parseObject(value)?.paths);
  }

  registrationOf(path: Key, data: Uint8Array | null): Registration | undefined {
    const znode = instanceZnodeOf(this.paths, path);
    if (znode?.path !== path || !data) return undefined;
    const json = readRegistration(znode, data, this.parts.wallMs);
    return typeof json === 'string' ? undefined : { ...znode, json };
  }

  takeSkipped(): ReadonlyMap<Key, string> {
    const { skipped } = this;
    this.skipped = new Map();
    return skipped;
  }

  /** A member's own commands never register, because they may rewrite a key whose data a client chose. */
  allows(verb: 'read' | 'register', instance: Key, principal = this.parts.principal): boolean {
    const { auth, wallMs } = this.parts;
    if (!auth.enabled) return true;
    const permissions = principal === MEMBER ? undefined : auth.permissionsOf(principal, wallMs);
    return permissions?.allows(instancePermission(verb, instance)) === true;
  }

  hasSource(instance: Key): boolean {
    return this.parts.znodes.records.links.pathsOf(instance).some((path) => this.linkOf(path)?.kind !== 'derived');
  }

  readonly beforeCommit = (changes: readonly KeyChange[]): void => {
    if (this.isWriting) return;
    for (const { current } of changes) if (current.key === DISCOVERY_KEY) this.onPathsChanged(current);
    if (this.paths.length === 0 && this.parts.znodes.records.links.isEmpty) return;
    this.visit(
      changes.map(({ current }) => current.key),
      this.onChanged,
    );
  };

  restartSweep(): void {
    if (this.paths.length === 0) return;
    startSweep(this.parts.keys);
    this.commit();
  }

  continueSweep(): void {
    if (!this.isSweeping) return;
    const { keys, bounds } = this.parts;
    this.visit(advanceSweep(keys, this.paths, bounds.expiriesPerEntry), this.onSwept);
    this.isWriting = true;
    keys.commit();
    this.isWriting = false;
  }

  private visit(keys: readonly Key[], step: (key: Key) => void): void {
    // The tree is missing before the first base path, and if corruption recovery salvaged no znode records.
    this.parts.znodes.activate();
    this.isWriting = true;
    this.instancesInRevision = 0;
    for (const key of keys) step(key);
    this.isWriting = false;
  }

  private onPathsChanged(record: KeyVersion): void {
    const before = JSON.stringify(this.paths);
    this.load(record);
    if (JSON.stringify(this.paths) !== before) startSweep(this.parts.keys);
  }

  private readonly onChanged = (key: Key): void => {
    const { znodes, principal } = this.parts;
    if (key.startsWith(REGISTRY_ROOT)) {
      const isShown = this.paths.some(({ namespace }) => key.startsWith(`${namespace}/`, REGISTRY_ROOT.length));
      if (isShown || znodes.records.links.pathsOf(key).length > 0) this.reconcile(key);
      return;
    }
    const znode = instanceZnodeOf(this.paths, key);
    const before = this.linkOf(key);
    const isRegistered = znode?.path === key && this.register(znode, principal);
    if (!isRegistered && before && before.kind !== 'derived') znodes.setLink(key, undefined);
    if (before && before.instance !== znode?.instance) this.reconcile(before.instance);
    if (znode) this.reconcile(znode.instance);
  };

  /**
   * Registers an existing znode for its session's user. The creator of any other znode is unknown. An existing instance
   * is never replaced, because it is unknown which of the two is newer.
   */
  private readonly onSwept = (key: Key): void => {
    const { keys, leases, auth } = this.parts;
    if (key.startsWith(REGISTRY_ROOT)) {
      this.reconcile(key);
      return;
    }
    const znode = instanceZnodeOf(this.paths, key);
    if (znode?.path !== key) return;
    const before = this.linkOf(key);
    if (before) this.reconcile(before.instance);
    this.reconcile(znode.instance);
    if (this.linkOf(key)) return;
    const entry = keys.index.get(key);
    const lease = entry && leases.get(entry.lease);
    const isTaken = keys.index.get(znode.instance)?.live;
    const obstacle = isTaken ? obstacles.taken : auth.enabled && !lease?.session ? obstacles.unknownCreator : undefined;
    if (this.register(znode, lease?.owner ?? ANONYMOUS, obstacle)) this.reconcile(znode.instance);
  };

  /**
   * Stores the instance that a znode describes. Returns false if the znode stays an ordinary one.
   * @param obstacle a reason to skip the znode even if its data is valid
   */
  private register(znode: InstanceZnode, principal: Principal, obstacle?: string): boolean {
    const { parts } = this;
    const { keys, znodes, bounds } = parts;
    const { path, instance } = znode;
    const entry = keys.index.get(path);
    this.skipped.delete(path);
    if (!entry?.live || entry.valueBytes === 0) return false;
    const json = readRegistration(znode, keys.newest(entry).value, parts.wallMs);
    if (typeof json === 'string') return this.skip(path, verbatim(json));
    const problem = obstacle ? verbatim(obstacle) : this.denialOf(znode, json, principal);
    if (problem) return this.skip(path, problem);
    // A revision must fit in one watch message.
    if (this.instancesInRevision === bounds.instancesPerRevision) this.commit();
    this.prepareToWrite(instance);
    this.prepareToWrite(selfPreservationKey(instance));
    this.instancesInRevision++;
    storeRegistration(parts, instance, json, entry.lease);
    znodes.setLink(path, { kind: this.linkOf(path)?.kind === 'hidden' ? 'hidden' : 'registered', instance });
    return true;
  }

  /** Returns the reason if a permission or a quota forbids the registration. */
  private denialOf(
    { instance, namespace, service }: InstanceZnode,
    json: Uint8Array,
    principal: Principal,
  ): string | undefined {
    const { parts } = this;
    if (!this.allows('register', instance, principal))
      return verbatim(`its writer needs the permission \`service register ${namespace}/${service}\``);
    const error = parts.keys.index.get(instance)?.live
      ? checkReplacementQuota(parts, [{ key: instance, json }])
      : demandOf(parts, principal)?.put(instance, json.length).check();
    return error?.message;
  }

  private skip(path: Key, reason: string): false {
    if (this.skipped.size < maxSkipped) this.skipped.set(path, reason);
    return false;
  }

  /** Brings an instance and all of its znodes into agreement. It is idempotent. */
  private reconcile(key: Key): void {
    const { keys, znodes } = this.parts;
    const entry = keys.index.get(key);
    let instance = entry?.live ? parseObject(keys.newest(entry).value) : undefined;
    const source = instance && sourceOf(instance);
    if (entry && source && !this.isBacked(key, source)) {
      this.prepareToWrite(key);
      deleteLeased(this.parts, key, entry);
      if (this.isRegistered(source.path, key)) znodes.setLink(source.path, undefined);
      instance = undefined;
    }
    const wanted = instance && isUsable(instance) ? this.derivedNodes(key, instance) : new Map<Key, DerivedLink>();
    for (const path of znodes.records.links.pathsOf(key)) {
      if (this.linkOf(path)?.kind === 'derived') {
        if (!wanted.has(path)) znodes.removeDerived(path);
      } else if (instance && path === source?.path) {
        const isShown = source.isDisabled || isUsable(instance);
        znodes.setLink(path, { kind: isShown ? 'registered' : 'hidden', instance: key });
      } else this.deleteRegistered(path, key);
    }
    for (const [path, link] of wanted) znodes.putDerived(path, link);
  }

  /** Returns true if the instance's znode still exists, describes it, and is under a base path. */
  private isBacked(instance: Key, { path }: ZnodeSource): boolean {
    const isLive = this.parts.keys.index.get(path)?.live === true;
    return isLive && this.isRegistered(path, instance) && instanceZnodeOf(this.paths, path)?.instance === instance;
  }

  private isRegistered(path: Key, instance: Key): boolean {
    const link = this.linkOf(path);
    return link?.instance === instance && link.kind !== 'derived';
  }

  /** Deletes a znode whose instance was deregistered, or replaced by a newer registration. */
  private deleteRegistered(path: Key, instance: Key): void {
    const { keys, znodes } = this.parts;
    this.prepareToWrite(path);
    keys.deleteIfLive(path);
    // A znode with children outlives its key.
    znodes.setLink(path, undefined);
    // During a sweep, the path may already belong to another namespace.
    const next = instanceZnodeOf(this.paths, path)?.instance;
    if (next !== undefined && next !== instance) this.reconcile(next);
  }

  private derivedNodes(key: Key, instance: JsonObject): Map<Key, DerivedLink> {
    const nodes = new Map<Key, DerivedLink>();
    const name = parseInstanceKey(key);
    if (!name || !hasUriHost(instance, this.parts.level)) return nodes;
    const source = sourceOf(instance);
    for (const base of this.paths) {
      if (base.namespace !== name.namespace || source?.path.startsWith(`${base.path}/`)) continue;
      const path = derivedPath(base, name.service, name.instance, instance);
      const format = payloadFormatOf(base, instance);
      if (path) nodes.set(path, { kind: 'derived', instance: key, format, digest: digestOf(instance) });
    }
    return nodes;
  }

  private linkOf(path: Key): InstanceLink | undefined {
    return this.parts.znodes.records.get(path)?.link;
  }

  /** A revision can hold only one version of a key. */
  private prepareToWrite(key: Key): void {
    const { keys } = this.parts;
    if ((keys.index.get(key)?.modRevision ?? 0) > keys.revision) this.commit();
  }

  private commit(): void {
    this.parts.keys.commit();
    this.instancesInRevision = 0;
  }
}

function isUsable(instance: JsonObject): boolean {
  return isInService(conditionOfJson(instance));
}
