/**
 * Checks instance watches. After each message, the consumer must hold exactly the instances that its selector matches
 * at that revision, no change may be skipped, no message may be empty, and the checksum must match.
 */
import { createHash } from 'node:crypto';
import type { Key, MemberId, Revision } from '../../../src/base/ids.js';
import type { WatchRegistryResponse } from '../../../src/wire/proto/gen/quorate.js';
import type { History } from '../history.js';
import type { World } from '../world.js';

/** A selector, with statuses and healths in their stored form. An empty list matches everything. */
export interface Selected {
  readonly statuses: readonly string[];
  readonly healths: readonly string[];
}

/** Revisions of instances by id. */
export type InstanceRevisions = ReadonlyMap<string, number>;

const root = '/quorate/registry/app/s/';
const range = { key: root as Key, end: '/quorate/registry/app/s0' as Key };
const twoTo48 = 2 ** 48;

export class SelectionChecker {
  /** The number of messages received. */
  told = 0;
  private holding = new Map<string, number>();
  /** The revision of the held instances. Undefined before the first message. */
  private at: Revision | undefined;

  constructor(
    private readonly world: World,
    private readonly history: History,
    private readonly selected: Selected,
    private readonly name: string,
  ) {}

  get held(): InstanceRevisions {
    return this.holding;
  }
  get revision(): Revision | undefined {
    return this.at;
  }

  onMessage(member: MemberId, { header, snapshot, changes, checksum }: WatchRegistryResponse): void {
    const revision = (header?.revision ?? 0) as Revision;
    this.told++;
    if (snapshot) {
      if (this.at !== undefined && revision < this.at) this.wrong(member, `goes back from ${this.at} to ${revision}`);
      this.holding = new Map(snapshot.instances.map((instance) => [instance.id, instance.revision]));
    } else if (changes) {
      if (this.at === undefined || revision <= this.at)
        this.wrong(member, `received revision ${revision} after ${this.at}`);
      if (changes.updated.length + changes.removed.length === 0)
        this.wrong(member, `received an empty change at revision ${revision}`);
      if (!changes.conflated) this.compare(member, (revision - 1) as Revision, 'before');
      for (const { id } of changes.removed)
        if (!this.holding.delete(id))
          this.wrong(member, `received the removal of unknown instance ${id} at revision ${revision}`);
      for (const { id, revision: modified } of changes.updated) this.holding.set(id, modified);
    }
    this.at = revision;
    this.compare(member, revision, 'at');
    const sum = checksumOf(this.holding);
    if (checksum !== sum) this.wrong(member, `received checksum ${checksum} at revision ${revision}, expected ${sum}`);
  }

  /** Resets the checker for a new consumer. */
  forget(): void {
    this.holding = new Map();
    this.at = undefined;
  }

  /** Whether the consumer has received every relevant change up to the revision. */
  isUpToDate(revision: Revision): boolean {
    return this.at !== undefined && same(this.holding, this.expected(revision));
  }

  private compare(member: MemberId, revision: Revision, when: string): void {
    const expected = this.expected(revision);
    if (same(this.holding, expected)) return;
    this.wrong(member, `holds ${words(this.holding)} ${when} revision ${revision}, expected ${words(expected)}`);
  }

  private expected(revision: Revision): InstanceRevisions {
    const found = new Map<string, number>();
    for (const { key, value, modRevision } of this.history.range(range, revision)) {
      const text = Buffer.from(value).toString();
      const status = /"status":"(\w+)"/.exec(text)?.[1] ?? 'UP';
      const health = /"health":"(\w+)"/.exec(text)?.[1] ?? 'PASSING';
      if (among(this.selected.statuses, status) && among(this.selected.healths, health))
        found.set(key.slice(root.length), modRevision);
    }
    return found;
  }

  private wrong(member: MemberId, message: string): void {
    this.world.violated('selections', `${this.name} on member ${member} ${message}`);
  }
}

function among(names: readonly string[], name: string): boolean {
  return names.length === 0 || names.includes(name);
}

function same(a: InstanceRevisions, b: InstanceRevisions): boolean {
  return a.size === b.size && [...a].every(([id, revision]) => b.get(id) === revision);
}

function words(holding: InstanceRevisions): string {
  return `{${[...holding].sort().map(([id, revision]) => `${id}@${revision}`)}}`;
}

/** Computes the checksum as registry.proto defines it. */
function checksumOf(holding: InstanceRevisions): number {
  let sum = 0;
  for (const [id, revision] of holding) {
    const digest = createHash('sha256').update(`app/s/${id}/${revision}`).digest();
    sum = (sum + digest.readUIntBE(0, 6)) % twoTo48;
  }
  return sum;
}
