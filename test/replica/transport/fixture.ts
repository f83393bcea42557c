/** Shared fixtures for the transport tests: member IDs, sample messages and event recorders. */

import { index, type MemberId, term } from '../../../src/base/ids.js';
import { KNOWN_LEVEL } from '../../../src/base/levels.js';
import type { Log } from '../../../src/base/log.js';
import type { Heartbeat, SnapshotMeta } from '../../../src/core/raft/types.js';
import type {
  IncomingSnapshot,
  PeerMessage,
  PeerStatus,
  TransportHandlers,
} from '../../../src/replica/transport/transport.js';

export const A = 0xa00000000001 as MemberId;
export const B = 0xb as MemberId;
export const C = 0xc as MemberId;

export const meta: SnapshotMeta = {
  index: index(10),
  term: term(3),
  membership: { voters: [A, B, C], outgoing: [], learners: [] },
};

/** Builds a heartbeat that tests identify by its `readRound`. */
export function heartbeat(from: MemberId, to: MemberId, readRound: number): Heartbeat {
  return { kind: 'heartbeat', from, to, term: term(1), commit: index(1), readRound, replicated: index(1) };
}

/** The status of a member that has never been part of a cluster. */
export const newcomer: PeerStatus = { bootstrapped: false, recovering: false, maxLevel: KNOWN_LEVEL, format: 2 };

/** Records all transport events in order. */
export class Recorder implements TransportHandlers {
  readonly messages: PeerMessage[] = [];
  readonly events: string[] = [];
  /** The peers from which a partial message has arrived. */
  readonly sending = new Set<MemberId>();
  removals = 0;
  /** The snapshot handler. By default, it reads and accepts the snapshot. */
  take: (snapshot: IncomingSnapshot) => Promise<boolean> = async ({ chunks }) => {
    for await (const _chunk of chunks);
    return true;
  };

  onMessage(message: PeerMessage): void {
    this.messages.push(message);
  }
  onSending(peer: MemberId): void {
    this.sending.add(peer);
  }
  onConnected(peer: MemberId, { bootstrapped, recovering }: PeerStatus): void {
    this.events.push(
      `connected ${peer.toString(16)}${bootstrapped ? ' founded' : ''}${recovering ? ' recovering' : ''}`,
    );
  }
  onDisconnected(peer: MemberId, refused: boolean): void {
    this.events.push(`disconnected ${peer.toString(16)}${refused ? ' refused' : ''}`);
  }
  onRemoved(): void {
    this.removals++;
  }
  onSnapshot(snapshot: IncomingSnapshot): Promise<boolean> {
    return this.take(snapshot);
  }

  /** The `readRound` values of the received heartbeats. */
  get rounds(): number[] {
    return this.messages.flatMap((message) => (message.kind === 'heartbeat' ? [message.readRound] : []));
  }
}

/** Records warning and error log lines. */
export class Warnings implements Log {
  readonly lines: string[] = [];
  debug(): void {}
  info(): void {}
  warn(_fields: Record<string, unknown>, message: string): void {
    this.lines.push(message);
  }
  error(_fields: Record<string, unknown>, message: string): void {
    this.lines.push(message);
  }
}

export async function* chunksOf(total: number, size: number): AsyncGenerator<Uint8Array> {
  for (let at = 0; at < total; at += size) yield Buffer.alloc(Math.min(size, total - at), at / size);
}
