/** The heap that watches and open requests take, by estimate, shared out so that no connection and no address can use all of it. */

import type { Socket } from 'node:net';
import { watchMemoryFull } from '../../base/limit-errors.js';
import { AddressCounts, addressShare } from './address-counts.js';

const connectionShare = 1 / 2;
/** The rest of each share is kept for short requests, which must still work when watches have taken all they can. */
const longLivedShare = 7 / 8;

export class CallMemory {
  bytes = 0;
  readonly byAddress = new AddressCounts();
  private readonly accounts = new WeakMap<Socket, MemoryAccount>();

  constructor(readonly maxBytes: number) {}

  accountOf(socket: Socket): MemoryAccount {
    let account = this.accounts.get(socket);
    if (!account) {
      account = new MemoryAccount(this, socket);
      this.accounts.set(socket, account);
    }
    return account;
  }
}

/** One connection's part. Whoever takes bytes releases them. */
export class MemoryAccount {
  private bytes = 0;
  private readonly address: string;

  constructor(
    private readonly all: CallMemory,
    socket: Socket,
  ) {
    this.address = socket.remoteAddress ?? '';
  }

  /** @returns false if there is no room; then nothing was taken */
  tryTake(bytes: number, isLongLived: boolean): boolean {
    const { all, address } = this;
    const max = isLongLived ? all.maxBytes * longLivedShare : all.maxBytes;
    const fits =
      this.bytes + bytes <= max * connectionShare &&
      all.byAddress.of(address) + bytes <= max * addressShare &&
      all.bytes + bytes <= max;
    if (fits) this.add(bytes);
    return fits;
  }

  /** For a watch, or a request that may wait for long. @throws QuorateError OVERLOADED */
  take(bytes: number): void {
    if (!this.tryTake(bytes, true)) throw watchMemoryFull(this.all.maxBytes);
  }

  release(bytes: number): void {
    this.add(-bytes);
  }

  private add(bytes: number): void {
    const { all, address } = this;
    this.bytes += bytes;
    all.bytes += bytes;
    all.byAddress.add(address, bytes);
  }
}
