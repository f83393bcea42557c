/** One connection of HTTP/2 (RFC 9113) with many calls, the client's side. */
import type { Socket } from 'node:net';
import { endByReset, endIn, type Origin, ofProxies, ownEnd } from './call-headers.js';
import { Setting } from './frames.js';
import { CallMetadata } from './head.js';
import type { CallHost, OutgoingCall } from './outgoing-call.js';
import { SendScheduler } from './send-scheduler.js';
import { protocolError, Session, type SessionOptions } from './session.js';
import { INTERNAL, UNAVAILABLE } from './status.js';

export interface ConnectionEvents {
  /** It may take more calls than before. */
  onRoom(): void;
  /** It will never take another. Once. */
  onRetired(why: string): void;
}

const lastId = 0x7fff_ffff;
const checkEveryMs = 500;

export class ClientConnection extends Session implements CallHost {
  private readonly open = new Map<number, OutgoingCall>();
  private readonly scheduler = new SendScheduler();
  private nextId = 1;
  private retired = false;
  private failure: string | undefined;
  /** While there are calls: an idle client is not woken. */
  private checking: NodeJS.Timeout | undefined;

  /** @param socket may still be connecting */
  constructor(
    socket: Socket,
    private readonly options: SessionOptions & Origin,
    private readonly events: ConnectionEvents,
  ) {
    super(socket, 'client', options, [[Setting.ENABLE_PUSH, 0]]);
    socket.on('error', (error) => {
      // A name with several addresses fails with an error for each.
      const all: readonly Error[] = error instanceof AggregateError ? error.errors : [error];
      this.failure ??= all.map(({ message }) => message.trim()).join(', ');
    });
  }

  get wasUsed(): boolean {
    return this.nextId > 1;
  }

  /** Not before the server has spoken: of a call that fails until then it is certain that nothing was sent. */
  get takesCall(): boolean {
    return this.settled && !this.retired && this.open.size < this.peerStreams && !this.output.full;
  }

  begin(call: OutgoingCall): void {
    const id = this.nextId;
    this.nextId += 2;
    this.open.set(id, call);
    this.checking ??= setInterval(() => this.check(), Math.min(checkEveryMs, this.options.keepaliveTimeMs)).unref();
    call.begin(this, this.options, id, this.peerWindow);
    if (id === lastId) this.retire('it has used all numbers of streams');
  }

  /** It closes with its last call. */
  retire(why: string): void {
    if (this.retired) return;
    this.retired = true;
    this.closeWhenIdle();
    this.events.onRetired(why);
  }

  wantTurn(call: OutgoingCall): void {
    this.scheduler.add(call);
    this.scheduler.run(this.hasRoom);
  }

  remove(call: OutgoingCall): void {
    this.open.delete(call.id);
    this.scheduler.delete(call);
    if (this.retired) this.closeWhenIdle();
    else this.events.onRoom();
  }

  private readonly hasRoom = (): boolean => this.sendWindow > 0 && !this.output.full;

  private closeWhenIdle(): void {
    if (this.open.size > 0) return;
    clearInterval(this.checking);
    this.output.flush();
    this.destroy();
  }

  private check(): void {
    if (this.open.size > 0) this.checkAlive(performance.now());
    else {
      clearInterval(this.checking);
      this.checking = undefined;
    }
  }

  /** Undefined: it is over, which the server may not know yet. */
  private callAt(id: number): OutgoingCall | undefined {
    if (id % 2 === 0 || id >= this.nextId) throw protocolError(`stream ${id} is not open`);
    return this.open.get(id);
  }

  protected onBlock(id: number, ended: boolean, block: Buffer): void {
    const end = endIn(new CallMetadata(this.decoder.decode(block)), ended, ofProxies);
    const call = this.callAt(id);
    if (end && ended) call?.onEnd(end);
    else if (end) call?.finish(end);
  }

  protected onData(id: number, content: Buffer, taken: number, ended: boolean): void {
    const call = this.callAt(id);
    call?.onData(content, taken);
    if (ended) call?.onEnd(ownEnd(INTERNAL, 'the answer ended without a status'));
  }

  protected onReset(id: number, code: number): void {
    this.callAt(id)?.onGone(endByReset(code));
  }

  protected onWindow(id: number, bytes: number): void {
    if (bytes === 0) throw protocolError('a window update of nothing');
    this.callAt(id)?.addWindow(bytes);
  }

  protected onPeerWindow(more: number): void {
    for (const call of this.open.values()) call.addWindow(more);
  }

  protected override onSettled(): void {
    this.events.onRoom();
  }

  /** New calls first: a large one must not keep them from their turns. */
  protected onRoom(): void {
    this.events.onRoom();
    this.scheduler.run(this.hasRoom);
  }

  protected onGoAway(lastStream: number, reason: string): void {
    this.giveUp(lastStream, reason);
  }

  protected onClosed(why: string): void {
    this.giveUp(0, this.failure ?? (this.settled ? why : `no answer in HTTP/2: ${why}`));
  }

  private giveUp(after: number, why: string): void {
    this.retire(why);
    for (const [id, call] of this.open) if (id > after) call.onGone(ownEnd(UNAVAILABLE, why));
  }
}
