/**
 * Checks exactly-once writes: an acknowledged write is in the history at its reported revision, and the history has no
 * duplicate, unrequested or rejected write.
 */
import type { Key, Revision } from '../../../src/base/ids.js';
import type { ApplyResult, Outcome } from '../../../src/core/machine/types.js';
import { parseConfigKey, parseHistoryKey } from '../../../src/core/model/config-keys.js';
import type { KeyVersion } from '../../../src/core/model/key-version.js';
import { REGISTRY_ROOT } from '../../../src/core/model/registry-keys.js';
import type { Operation } from '../calls.js';
import type { History } from '../history.js';
import type { World } from '../world.js';

export class ExactlyOnce {
  /** By tag: how often a write was sent, and how often it was shed. */
  private readonly called = new Map<string, number>();
  private readonly shed = new Map<string, number>();
  private readonly refused = new Set<string>();
  private readonly applied = new Map<string, Revision>();
  /** Tag and lease of the last registration of each instance. */
  private readonly registrations = new Map<Key, string>();
  private readonly lastVersions = new Map<string, number>();

  constructor(
    private readonly world: World,
    private readonly history: History,
  ) {}

  onCalled(tag: string): void {
    this.called.set(tag, (this.called.get(tag) ?? 0) + 1);
  }

  /** A write must not be applied if every attempt was shed. */
  onShed(tag: string): void {
    const shedCalls = (this.shed.get(tag) ?? 0) + 1;
    this.shed.set(tag, shedCalls);
    const at = this.applied.get(tag);
    if (at !== undefined && shedCalls === this.called.get(tag))
      this.world.violated('exactly once', `${tag} was shed, but was applied at revision ${at}`);
  }

  changed(tag: string): boolean {
    return this.applied.has(tag);
  }

  /** The revision at which the write was applied. */
  revisionOf(tag: string): Revision | undefined {
    return this.applied.get(tag);
  }

  onRefused(tag: string): void {
    this.refused.add(tag);
    const at = this.applied.get(tag);
    if (at !== undefined) this.world.violated('exactly once', `${tag} was rejected, but was applied at revision ${at}`);
  }

  onAcknowledged(tag: string, { command }: Operation, { result, revision }: Outcome): void {
    const at = this.applied.get(tag);
    const writes =
      command.kind === 'put' ||
      command.kind === 'configPublish' ||
      command.kind === 'configRollback' ||
      command.kind === 'register' ||
      (result.kind === 'txn' && result.succeeded && command.kind === 'txn' && command.success.length > 0);
    if (writes && at !== revision)
      this.world.violated(
        'exactly once',
        `${tag} was acknowledged at revision ${revision}, but its revision in the history is ${at ?? 'none'}`,
      );
    if (result.kind === 'deleteRange' && result.deleted > 0) {
      const deletions = this.history.changes[revision]?.filter(({ current }) => current.deleted).length ?? 0;
      if (deletions !== result.deleted)
        this.world.violated(
          'exactly once',
          `${tag} reported ${result.deleted} deleted keys, but revision ${revision} deleted ${deletions}`,
        );
    }
    if (result.kind !== 'configPublish' || command.kind !== 'configPublish') return;
    for (const [i, { namespace, key }] of command.changes.entries()) {
      const made = this.history.documents.get(`${namespace}/${key}`)?.find((version) => version.tag === tag);
      if (made?.version !== result.versions[i])
        this.world.violated(
          'exactly once',
          `${tag} reported version ${result.versions[i]}, but created version ${made?.version}`,
        );
    }
  }

  /** Called the first time any member applies an entry. */
  onApplied({ changes }: ApplyResult): void {
    for (const { revision, changes: ofRevision } of changes) {
      for (const { current } of ofRevision) {
        // A document may have the content of an older version, so its tag is taken from its history record.
        if (current.deleted || parseConfigKey(current.key)) continue;
        const parsed = parseHistoryKey(current.key);
        // Promoting a release rewrites its history records.
        if (parsed && current.version === 1) this.onVersion(`${parsed.namespace}/${parsed.key}`, parsed.version);
        const tag = tagOf(Buffer.from(current.value).toString('latin1'));
        if (tag !== undefined && !this.isRepeated(tag, current)) this.onTag(tag, revision);
      }
    }
  }

  /** A status or health change rewrites the instance with the same tag (its zone) and lease. */
  private isRepeated(tag: string, { key, lease }: KeyVersion): boolean {
    if (!key.startsWith(REGISTRY_ROOT)) return false;
    const registration = `${tag} ${lease}`;
    if (this.registrations.get(key) === registration) return true;
    this.registrations.set(key, registration);
    return false;
  }

  private onVersion(name: string, version: number): void {
    const last = this.lastVersions.get(name) ?? 0;
    if (version !== last + 1)
      this.world.violated('exactly once', `document ${name} goes from version ${last} to ${version}`);
    this.lastVersions.set(name, version);
  }

  private onTag(tag: string, revision: Revision): void {
    const before = this.applied.get(tag);
    if (before === revision) return;
    if (before !== undefined)
      this.world.violated('exactly once', `${tag} was applied twice, at ${before} and at ${revision}`);
    this.applied.set(tag, revision);
    if (!this.called.has(tag))
      this.world.violated('exactly once', `${tag} was never requested, but was applied at revision ${revision}`);
    if (this.refused.has(tag))
      this.world.violated('exactly once', `${tag} was rejected, but was applied at revision ${revision}`);
    if (this.shed.get(tag) === this.called.get(tag))
      this.world.violated('exactly once', `${tag} was shed, but was applied at revision ${revision}`);
  }
}

/**
 * Extracts the operation's tag from the start of a value, its author or its zone. Records written by self-preservation,
 * which name the expired lease, belong to no operation.
 */
function tagOf(value: string): string | undefined {
  if (value.startsWith('{') && value.includes('"lease":')) return undefined;
  return /^(op\d+)|"author":"(op\d+)"|"zone":"(op\d+)"/
    .exec(value)
    ?.slice(1)
    .find((part) => part !== undefined);
}
