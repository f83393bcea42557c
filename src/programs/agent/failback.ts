/**
 * Brings the agent back from an address that has never responded. Members advertise addresses that a client behind a load
 * balancer may be unable to reach. A firewall drops the packets, so each attempt would last until its timeout, and a few
 * of them would outlast a lease.
 */
import { afterUnref } from '../../base/async/timers.js';

export interface FailbackHost<Address> {
  /** The address in use. */
  current(): Address;
  /** The addresses that have responded at some time. */
  responsive(): readonly Address[];
  /** Sends a cheap request, and resolves with true if the member can serve the client. Never rejects. */
  probe(address: Address, signal: AbortSignal): Promise<boolean>;
  moveTo(address: Address): void;
}

/** A reachable member has usually responded by then, so a normal failover sends no probe. */
const intervalMs = 150;
/** The probes after one failover span about 6 s. By then the client has failed over again, or has nothing to send. */
const maxRounds = 40;

export class Failback<Address> {
  private readonly probes = new Map<Address, AbortController>();
  private cancelTimer: (() => void) | undefined;
  private rounds = 0;

  constructor(private readonly host: FailbackHost<Address>) {}

  /** Call this after each failover. */
  start(): void {
    this.rounds = 0;
    if (this.isNeeded) this.cancelTimer ??= afterUnref(intervalMs, () => this.onTimer());
  }

  stop(): void {
    this.cancelTimer?.();
    this.cancelTimer = undefined;
    for (const probe of this.probes.values()) probe.abort();
  }

  private get isNeeded(): boolean {
    const responsive = this.host.responsive();
    return responsive.length > 0 && !responsive.includes(this.host.current());
  }

  private onTimer(): void {
    if (!this.isNeeded || ++this.rounds > maxRounds) {
      this.stop();
      return;
    }
    this.cancelTimer = afterUnref(intervalMs, () => this.onTimer());
    // The new member gets a head start. It may be reachable, and only hold the client's request until an election ends.
    for (const address of this.rounds === 1 ? [this.host.current()] : this.host.responsive()) void this.probe(address);
  }

  private async probe(address: Address): Promise<void> {
    if (this.probes.has(address)) return;
    const controller = new AbortController();
    this.probes.set(address, controller);
    const isServing = await this.host.probe(address, controller.signal);
    this.probes.delete(address);
    if (isServing && !controller.signal.aborted && this.isNeeded) this.host.moveTo(address);
  }
}
