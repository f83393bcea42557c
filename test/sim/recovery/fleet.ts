/** The processes of one service in one region. They know the truth that callers' lists are compared with. */
import { deregister, keepAlive, register, setHealth } from '../../core/machine/builders.js';
import { listOf, type Site, zones } from './site.js';

export const ttlMs = 3_000;
export const guard = { off: false, percent: 50, atLeast: 3, windowMs: 5_000, holdMs: 60_000 };

/**
 * - `mute`: it serves callers, but reaches no member.
 * - `sick`: it renews its lease, but fails requests and checks.
 * - `stopped`: a deployment has ended it, and it has tried to deregister.
 */
export type State = 'up' | 'mute' | 'sick' | 'crashed' | 'stopped';

export interface Process {
  readonly id: string;
  readonly zone: number;
  state: State;
  lease: string;
  nextAt: number;
  /** When it entered its state, or when an outage last made the cluster find that out again. */
  changedAt: number;
}

export const serves = ({ state }: Process) => state === 'up' || state === 'mute';

export class Fleet {
  readonly processes: Process[] = [];

  constructor(
    readonly name: string,
    readonly site: Site,
    readonly hasChecks: boolean,
  ) {}

  in(...states: State[]): Process[] {
    return this.processes.filter(({ state }) => states.includes(state));
  }

  /** The processes that the leader can tell to be healthy. */
  get healthy(): Process[] {
    return this.in('up').filter(({ zone }) => zone !== this.site.cutZone);
  }

  start(count: number): void {
    const { processes, site } = this;
    for (let n = 0; n < count; n++) {
      const [id, zone] = [`${this.name}-${processes.length}`, 1 + (processes.length % zones.length)];
      processes.push({ id, zone, state: 'up', lease: '', nextAt: site.now, changedAt: site.now });
    }
  }

  set(processes: readonly Process[], state: State): void {
    const { site } = this;
    for (const each of processes) {
      if (state === 'stopped' && site.leader) site.send(each.zone, deregister(each.id));
      Object.assign(each, { state, changedAt: site.now });
    }
  }

  step(): void {
    for (const each of this.in('up', 'sick')) if (each.nextAt <= this.site.now) this.renew(each);
    if (this.hasChecks) this.probe();
  }

  private renew(process: Process): void {
    const { id, zone, lease } = process;
    process.nextAt = this.site.now + ttlMs / 3;
    const instance = { id, ...(this.hasChecks && { checks: [{}] }) };
    if (!lease && (!this.site.leader || zone === this.site.cutZone)) return;
    this.site.send(zone, lease ? keepAlive(lease) : register(id, instance, '', ttlMs), (result) => {
      if (result.kind === 'register') process.lease = result.lease;
      else if (result.kind === 'leaseKeepAlive' && result.ttlsMs[0] === 0) process.lease = '';
    });
  }

  private probe(): void {
    const { leader } = this.site;
    if (!leader) return;
    for (const { id, health, lease } of listOf(leader)) {
      const process = this.processes.find((each) => each.id === id);
      if (!process || !leader.running.machine.isClientLease(lease)) continue;
      const result = serves(process) && this.site.connects(leader.id, process.zone) ? 'PASSING' : 'FAILING';
      if (result !== health) this.site.send(leader.id, setHealth(id, result, lease));
    }
  }
}
