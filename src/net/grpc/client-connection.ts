/** The client side of an HTTP/2 connection (RFC 9113) that multiplexes calls. */
import type { Socket } from 'node:net';
import { finalStatusIn, localStatus, type Origin, proxyStatusCodes, statusForReset } from './call-headers.js';
import { maxStreamId, Setting } from './frames.js';
import { CallMetadata } from './head.js';
import type { CallHost, OutgoingCall } from './outgoing-call.js';
import { SendScheduler } from './send-scheduler.js';
import { protocolError, Session, type SessionOptions } from './session.js';
import { INTERNAL, UNAVAILABLE } from './status.js';

export interface ConnectionEvents {
  /** Called when the connection may be able to accept more calls. */
  onCapacity(): void;
  /** Called once, when the connection will accept no more calls. */
  onRetired(reason: string): void;
}

const checkEveryMs = 500;

export class ClientConnection extends Session implements CallHost {
  private readonly open = new Map<number, OutgoingCall>();
  private readonly scheduler = new SendScheduler();
  private nextId = 1;
  private retired = false;
  private failure: string | undefined;
  /** The keepalive timer. It runs only while calls are open, so an idle client is never woken. */
  private keepaliveTimer: NodeJS.Timeout | undefined;

  /** @param socket may still be connecting */
  constructor(
    socket: Socket,
    private readonly options: SessionOptions & Origin,
    private readonly events: ConnectionEvents,
  ) {
    super(socket, 'client', options, [[Setting.ENABLE_PUSH, 0]]);
    socket.on('error', (error) => {
      // A host name with several addresses fails with one error per address.
      const all: readonly Error[] = error instanceof AggregateError ? error.errors : [error];
      this.failure ??= all.map(({ message }) => message.trim()).join(', ');
    });
  }

  get wasUsed(): boolean {
    return this.nextId > 1;
  }

  /** False until the server's SETTINGS arrive, so a call that fails before then is known not to have been sent. */
  get acceptsCalls(): boolean {
    return this.settingsReceived && !this.retired && this.open.size < this.peerStreams && !this.output.full;
  }

  begin(call: OutgoingCall): void {
    const id = this.nextId;
    this.nextId += 2;
    this.open.set(id, call);
    this.keepaliveTimer ??= setInterval(
      () => this.check(),
      Math.min(checkEveryMs, this.options.keepaliveTimeMs),
    ).unref();
    call.begin(this, this.options, id, this.peerWindow);
    if (id === maxStreamId) this.retire('the connection has run out of stream IDs');
  }

  /** Stops accepting calls. The connection closes after its last call. */
  retire(reason: string): void {
    if (this.retired) return;
    this.retired = true;
    this.closeWhenIdle();
    this.events.onRetired(reason);
  }

  wantTurn(call: OutgoingCall): void {
    this.scheduler.add(call);
    this.scheduler.run(this.canSend);
  }

  remove(call: OutgoingCall): void {
    this.open.delete(call.id);
    this.scheduler.delete(call);
    if (this.retired) this.closeWhenIdle();
    else this.events.onCapacity();
  }

  private readonly canSend = (): boolean => this.sendWindow > 0 && !this.output.full;

  private closeWhenIdle(): void {
    if (this.open.size > 0) return;
    clearInterval(this.keepaliveTimer);
    this.output.flush();
    this.destroy();
  }

  private check(): void {
    if (this.open.size > 0) this.checkAlive(performance.now());
    else {
      clearInterval(this.keepaliveTimer);
      this.keepaliveTimer = undefined;
    }
  }

  /** Returns the call on a stream, or undefined if the call has already ended, which the server may not know yet. */
  private callAt(id: number): OutgoingCall | undefined {
    if (id % 2 === 0 || id >= this.nextId) throw protocolError(`stream ${id} is not open`);
    return this.open.get(id);
  }

  protected onBlock(id: number, ended: boolean, block: Buffer): void {
    const end = finalStatusIn(new CallMetadata(this.decoder.decode(block)), ended, proxyStatusCodes);
    const call = this.callAt(id);
    if (end && ended) call?.onEnd(end);
    else if (end) call?.finish(end);
  }

  protected onData(id: number, content: Buffer, taken: number, ended: boolean): void {
    const call = this.callAt(id);
    call?.onData(content, taken);
    if (ended) call?.onEnd(localStatus(INTERNAL, 'the response ended without a status'));
  }

  protected onReset(id: number, code: number): void {
    this.callAt(id)?.onGone(statusForReset(code));
  }

  protected onWindow(id: number, bytes: number): void {
    if (bytes === 0) throw protocolError('WINDOW_UPDATE with an increment of 0');
    this.callAt(id)?.addWindow(bytes);
  }

  protected onPeerWindow(more: number): void {
    for (const call of this.open.values()) call.addWindow(more);
  }

  protected override onSettingsReceived(): void {
    this.events.onCapacity();
  }

  /** Start new calls first, so that a large transfer cannot starve them. */
  protected onWritable(): void {
    this.events.onCapacity();
    this.scheduler.run(this.canSend);
  }

  protected onGoAway(lastStream: number, reason: string): void {
    this.failCalls(lastStream, reason);
  }

  protected onClosed(reason: string): void {
    this.failCalls(0, this.failure ?? (this.settingsReceived ? reason : `no HTTP/2 response: ${reason}`));
  }

  private failCalls(after: number, reason: string): void {
    this.retire(reason);
    for (const [id, call] of this.open) if (id > after) call.onGone(localStatus(UNAVAILABLE, reason));
  }
}
