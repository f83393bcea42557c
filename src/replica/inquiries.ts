/** Members ask each other what only one of them knows, such as its subscribers. What questions and answers mean is the protocols' matter. */
import type { MemberId } from '../base/ids.js';
import { since } from '../base/levels.js';
import type { InquiryMessage, Transport } from './transport/transport.js';

export interface InquiriesOptions {
  readonly memberId: MemberId;
  readonly incarnation: number;
  readonly transport: Pick<Transport, 'isConnected' | 'send'>;
  readonly level: () => number;
  readonly clock: { now(): number; wall(): number };
}

/** This member's connection to another. */
export interface Link {
  /** `refused`: its process is gone. */
  readonly connection: 'open' | 'refused' | 'none';
  /** By the wall clock. */
  readonly lostAtMs?: number;
}

interface Pending {
  readonly to: MemberId;
  readonly deadline: number;
  readonly resolve: (answer: Uint8Array | undefined) => void;
}

export class Inquiries {
  /** Must not reject. Until it is set this member is silent. */
  answer: ((question: Uint8Array) => Promise<Uint8Array>) | undefined;
  private readonly pending = new Map<number, Pending>();
  private readonly lost = new Map<MemberId, Link>();
  private token: number;

  constructor(private readonly options: InquiriesOptions) {
    // A late answer to an earlier run of this member fits no question of this one.
    this.token = (options.incarnation % 2 ** 20) * 2 ** 32;
  }

  /** False: there may be members that do not know the message. */
  get reachOthers(): boolean {
    return this.options.level() >= since.inquiries;
  }

  linkTo(member: MemberId): Link {
    const { memberId, transport } = this.options;
    if (member === memberId || transport.isConnected(member)) return { connection: 'open' };
    return this.lost.get(member) ?? { connection: 'none' };
  }

  /** Asks a member, which may be this one. Undefined: it cannot be asked, or has not answered in time. */
  ask(to: MemberId, data: Uint8Array, waitMs: number): Promise<Uint8Array | undefined> {
    const { memberId, transport, clock } = this.options;
    if (to !== memberId && !(this.reachOthers && transport.isConnected(to))) return Promise.resolve(undefined);
    return new Promise((resolve) => {
      const token = ++this.token;
      this.pending.set(token, { to, deadline: clock.now() + waitMs, resolve });
      this.send(to, token, false, data);
    });
  }

  onMessage({ from, token, answer, data }: InquiryMessage): void {
    if (!answer) void this.answer?.(data).then((reply) => this.send(from, token, true, reply));
    // The data are a view of what the transport has read.
    else if (this.pending.get(token)?.to === from) this.settle(token, Buffer.from(data));
  }

  onConnected(peer: MemberId): void {
    this.lost.delete(peer);
  }

  onDisconnected(peer: MemberId, refused: boolean): void {
    const lostAtMs = this.lost.get(peer)?.lostAtMs ?? this.options.clock.wall();
    this.lost.set(peer, { connection: refused ? 'refused' : 'none', lostAtMs });
    for (const [token, { to }] of this.pending) if (to === peer) this.settle(token, undefined);
  }

  expire(now: number): void {
    for (const [token, { deadline }] of this.pending) if (deadline <= now) this.settle(token, undefined);
  }

  private settle(token: number, answer: Uint8Array | undefined): void {
    this.pending.get(token)?.resolve(answer);
    this.pending.delete(token);
  }

  private send(to: MemberId, token: number, answer: boolean, data: Uint8Array): void {
    const { memberId: from, transport } = this.options;
    const message: InquiryMessage = { kind: 'inquiry', from, to, token, answer, data };
    if (to === from) this.onMessage(message);
    else transport.send(message);
  }
}
