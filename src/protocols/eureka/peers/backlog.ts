/**
 * The replication backlog of one Eureka peer. It records only which instances changed, and builds tasks from the
 * current state at send time. A long peer outage therefore costs one entry per instance, and resending is idempotent.
 */
import type { Key } from '../../../base/ids.js';
import { limits } from '../../../base/limits.js';
import type { Context } from '../context.js';
import type { Listing } from '../directory.js';
import type { Entry, Name } from '../entry.js';
import { instanceInfo } from '../instance-info.js';
import { endedByPeer, hasPeersStatusOverride } from '../writer.js';
import type { Task } from './batch.js';

type Topic = 'registration' | 'override' | 'heartbeat';

export interface BacklogEntry {
  readonly key: Key;
  readonly name: Name;
  readonly topics: ReadonlySet<Topic>;
  readonly atMs: number;
}

export class Backlog {
  private readonly notes = new Map<Key, BacklogEntry>();
  private readonly renewedAtMs = new Map<Key, number>();

  constructor(private readonly context: Pick<Context, 'directory' | 'sid'>) {}

  get size(): number {
    return this.notes.size;
  }

  onChange(now: Listing, before: Listing | undefined): void {
    const { key, details, instance, actionType } = now;
    // Ignore no-op writes. A peer replicates to every member, so two members may write the same status override.
    if (actionType === 'MODIFIED' && before && contentOf(now) === contentOf(before)) return;
    const overrideChanged = JSON.stringify(instance.mark) !== JSON.stringify(before?.instance.mark ?? null);
    const isFromPeer = instance.mark ? hasPeersStatusOverride(now) : before?.instance.mark?.reason === endedByPeer;
    if (overrideChanged && !isFromPeer) this.add(key, details, 'override');
    if (now.source !== 'peer' && !(overrideChanged && before)) this.add(key, details, 'registration');
    if (actionType !== 'DELETED') return;
    this.renewedAtMs.delete(key);
    if (now.source === 'peer') this.notes.delete(key);
  }

  add(key: Key, { app, id }: Name, topic: Topic): void {
    const topics = new Set(this.notes.get(key)?.topics).add(topic);
    this.notes.set(key, { key, name: { app, id }, topics, atMs: performance.now() });
  }

  /** Queues a full sync, for a peer whose state is unknown. */
  addEverything(): void {
    for (const entry of this.context.directory.all) {
      if (entry.source !== 'peer') this.add(entry.key, entry.details, 'registration');
      if (entry.override && !hasPeersStatusOverride(entry)) this.add(entry.key, entry.details, 'override');
    }
  }

  /**
   * Queues heartbeats at the rate at which the instances would send them, which Eureka's self-preservation relies on.
   */
  addHeartbeats(): void {
    const now = performance.now();
    for (const { key, details, source } of this.context.directory.all) {
      const everyMs = Math.min(details.renewalIntervalInSecs, details.durationInSecs / 2) * 1_000;
      if (source !== 'peer' && now - (this.renewedAtMs.get(key) ?? now) >= everyMs) this.add(key, details, 'heartbeat');
    }
  }

  /**
   * Drops expired backlog entries. A later comparison with the peer's registry recovers missed registrations and
   * removals, but not the removal of a status override, so the member that replicates to the peer keeps override
   * entries.
   */
  dropExpired(isSender: boolean): void {
    const oldestMs = performance.now() - limits.eurekaDeltaMs;
    for (const { key, atMs, topics } of this.notes.values()) {
      const isKept = isSender && topics.has('override') && this.context.directory.get(key);
      if (atMs < oldestMs && !isKept) this.notes.delete(key);
    }
  }

  /** Returns the next entries to send. They stay queued until they are acknowledged. */
  next(maxCount: number): readonly BacklogEntry[] {
    const notes: BacklogEntry[] = [];
    for (const note of this.notes.values()) {
      if (notes.length === maxCount) break;
      notes.push(note);
    }
    return notes;
  }

  /** Removes an entry that the peer has received, unless a newer change has replaced it in the meantime. */
  acknowledge(note: BacklogEntry): void {
    if (this.notes.get(note.key) === note) this.notes.delete(note.key);
    if (this.context.directory.get(note.key)) this.renewedAtMs.set(note.key, performance.now());
  }

  tasksOf({ key, name, topics }: BacklogEntry): readonly Task[] {
    const { directory, sid } = this.context;
    const entry = directory.get(key);
    if (!entry) return [{ action: 'Cancel', appName: name.app, id: name.id }];
    const isOwn = entry.source !== 'peer';
    const registers = isOwn && topics.has('registration');
    // Also send the override state when an instance registers as OUT_OF_SERVICE. The Eureka peer may hold an override
    // of UP, which would hide that status.
    const sendsOverride = topics.has('override') || (registers && entry.status === 'OUT_OF_SERVICE');
    const tasks: Task[] = [];
    if (sendsOverride && !hasPeersStatusOverride(entry))
      tasks.push(
        entry.override
          ? { ...taskOf('StatusUpdate', entry), status: entry.override }
          : taskOf('DeleteStatusOverride', entry),
      );
    // Follow an override change with a registration that restores the effective status. A Eureka server lets an
    // override replace even a worse status that the instance itself reported.
    if (registers || (isOwn && tasks.length > 0))
      tasks.push({ ...taskOf('Register', entry), instanceInfo: instanceInfo(entry, { sid }) });
    else if (isOwn && topics.has('heartbeat')) tasks.push(taskOf('Heartbeat', entry));
    return tasks;
  }
}

function contentOf({ instance, lease, stored, details, source }: Entry): string {
  return JSON.stringify([{ ...instance, revision: 0 }, lease, stored, details, source]);
}

function taskOf(action: Task['action'], { details, status }: Entry): Task {
  return { action, appName: details.app, id: details.id, lastDirtyTimestamp: details.lastDirtyTimestamp, status };
}
