import type { Socket } from 'node:net';

/**
 * The fraction of a limit that one IP address may use. It is large because many clients can share an address: behind
 * NAT or a proxy, or on loopback.
 */
export const addressShare = 3 / 4;

/** A counter per IP address. Counters at 0 are removed. */
export class AddressCounts {
  private readonly counts = new Map<string, number>();

  of(address: string): number {
    return this.counts.get(address) ?? 0;
  }

  add(address: string, amount: number): void {
    const count = this.of(address) + amount;
    if (count > 0) this.counts.set(address, count);
    else this.counts.delete(address);
  }

  /** Counts a connection until it closes. @returns false if its address is already at the limit */
  admit(socket: Socket, max: number): boolean {
    const { remoteAddress = '' } = socket;
    if (this.of(remoteAddress) >= max) return false;
    this.add(remoteAddress, 1);
    socket.once('close', () => this.add(remoteAddress, -1));
    return true;
  }
}
