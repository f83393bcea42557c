/** A model member's side of a watch, by "Watches" in common.proto. It never conflates or compacts. */
import { limits } from '../../../src/base/limits.js';
import type { StreamCall } from '../../../src/net/grpc/call.js';
import type { ResponseHeaderIn } from '../../../src/wire/proto/gen/quorate.js';
import type { Member } from './member.js';
import { failure } from './rpc.js';
import type { Entry } from './store.js';

/** No further message is queued while this much waits for flow control. */
const maxQueuedBytes = 64 * 1024;
const busyProgressAgeMs = 5_000;

export interface WatchRequest {
  readonly groups: readonly string[];
  readonly afterRevision?: number | undefined;
  readonly progressMs: number;
  readonly allowStale?: boolean;
}

export interface WatchMessages {
  snapshot(header: ResponseHeaderIn, entries: readonly Entry[], more: boolean): Buffer;
  change(header: ResponseHeaderIn, entry: Entry): Buffer;
  progress(header: ResponseHeaderIn, leaderContactAgeMs: number): Buffer;
}

export class WatchStream {
  private revision = 0;
  private sentAt = Number.NEGATIVE_INFINITY;
  private progressAt = Number.NEGATIVE_INFINITY;
  /** The unsent parts of the snapshot. */
  private parts: Entry[][] = [];
  private isSending = false;

  constructor(
    private readonly member: Member,
    private readonly call: StreamCall,
    private readonly request: WatchRequest,
    private readonly messages: WatchMessages,
  ) {}

  start(): void {
    const { member, call } = this;
    const { afterRevision, allowStale } = this.request;
    let isOpen = true;
    call.onClose({
      onClose: () => {
        isOpen = false;
        member.watches.delete(this);
      },
    });
    const hasRevision = () => afterRevision !== undefined && afterRevision <= member.applied;
    const mayBeStale = () => allowStale === true && member.staleMs > 0;
    const follow = (): void => {
      if (!isOpen) return;
      if (afterRevision === undefined || hasRevision()) this.follow();
      else call.end(failure(member.staleMs > 0 ? 'NO_QUORUM' : 'REVISION_IN_FUTURE'));
    };
    if (hasRevision() || mayBeStale()) {
      follow();
      return;
    }
    let barrier: 'passed' | 'failed' | undefined;
    const deadline = member.cluster.clock.now + limits.watchBarrierMs;
    const end = (how: typeof barrier) => () => {
      barrier = how;
    };
    member.viaLeader(deadline, end('passed'), end('failed'));
    member.when(
      () => barrier !== undefined || mayBeStale(),
      () => (barrier === 'failed' ? call.end(failure('NO_QUORUM')) : follow()),
    );
  }

  send(): void {
    if (this.isSending || this.member.isStopped) return;
    this.isSending = true;
    while (this.call.queuedBytes < maxQueuedBytes) {
      const message = this.next();
      if (!message) break;
      this.sentAt = this.member.cluster.clock.now;
      this.call.send(message);
    }
    this.isSending = false;
  }

  private follow(): void {
    const { member, request } = this;
    this.revision = request.afterRevision ?? member.applied;
    if (request.afterRevision === undefined)
      this.parts = partsOf(
        request.groups.flatMap((group) => [...member.cluster.store.stateOf(group, this.revision).values()]),
      );
    member.watches.add(this);
    this.call.onSent(() => process.nextTick(() => member.watches.has(this) && this.send()));
    this.send();
  }

  private next(): Buffer | undefined {
    const { member, messages, request } = this;
    const part = this.parts.shift();
    if (part) return messages.snapshot(member.header(this.revision), part, this.parts.length > 0);
    const age = member.leaderContactAgeMs;
    const { now } = member.cluster.clock;
    // A busy watch gets progress messages too once its member is far behind.
    if (age > busyProgressAgeMs && now - this.progressAt >= limits.watchProgressMs) return this.progress();
    const [change] = request.groups
      .flatMap((group) => member.cluster.store.entriesOf(group).find(({ revision }) => revision > this.revision) ?? [])
      .sort((a, b) => a.revision - b.revision);
    if (change && change.revision <= member.applied) {
      this.revision = change.revision;
      return messages.change(member.header(this.revision), change);
    }
    this.revision = member.applied;
    const intervalMs = age > limits.watchProgressMs ? 0 : request.progressMs;
    const isDue = now - this.sentAt >= Math.max(limits.watchProgressMs, intervalMs);
    return isDue ? this.progress() : undefined;
  }

  private progress(): Buffer {
    const { member } = this;
    this.progressAt = member.cluster.clock.now;
    return this.messages.progress(member.header(this.revision), member.leaderContactAgeMs);
  }
}

function partsOf(entries: readonly Entry[]): Entry[][] {
  const parts: Entry[][] = [[]];
  let bytes = 0;
  for (const entry of entries) {
    if (bytes >= limits.watchPartBytes) {
      parts.push([]);
      bytes = 0;
    }
    parts.at(-1)?.push(entry);
    bytes += entry.bytes;
  }
  return parts;
}
