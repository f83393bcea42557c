/** Starts and ends a scenario's faults, and remembers when each was active. */
import type { Cluster } from './cluster.js';
import type { Member } from './member.js';
import type { Network } from './network.js';
import type { Fault, MemberFault, NatFault, ProgramFault } from './scenario.js';
import type { Ways } from './ways.js';

/** The time between a stopping member's GOAWAY and its exit. */
const stopMs = 300;

export interface Episode {
  readonly fault: Fault;
  readonly startedAt: number;
  endedAt?: number;
}

export class Faults {
  readonly episodes: Episode[] = [];
  /** The member that got the program's last request. */
  current: Member | undefined;
  /** The members, and the kinds of other faults, that are taken. Each has one fault at a time. */
  private readonly busy = new Set<Member | string>();

  constructor(
    private readonly cluster: Cluster,
    private readonly network: Network,
    private readonly ways: Ways,
  ) {}

  schedule(): void {
    const { cluster } = this;
    for (const fault of cluster.scenario.faults)
      cluster.clock.at(fault.at, () => {
        if (!('member' in fault)) this.start(fault, fault.kind, () => this.harmProgram(fault));
        else if (fault.member === 'writer') cluster.afterNextWrite = (member) => this.startAt(member, fault);
        else this.startAt(this.memberOf(fault.member), fault);
      });
  }

  private memberOf(which: number | 'leader' | 'current'): Member | undefined {
    const { leader, members } = this.cluster;
    return which === 'leader' ? leader : which === 'current' ? (this.current ?? members[0]) : members[which - 1];
  }

  private startAt(member: Member | undefined, fault: MemberFault): void {
    if (member) this.start(fault, member, () => this.harm(member, fault));
  }

  /** @param begin returns the function that ends the fault */
  private start(fault: Fault, target: Member | string, begin: () => () => void): void {
    const { clock, trace, scenario } = this.cluster;
    if (this.busy.has(target) || clock.now >= scenario.durationMs - stopMs) return;
    const who = typeof target === 'string' ? 'program' : target.name;
    const episode: Episode = { fault, startedAt: clock.now };
    this.busy.add(target);
    this.episodes.push(episode);
    trace.note('FAULT', who, fault.kind);
    const end = begin();
    clock.after(0, () => this.cluster.update());
    clock.at(Math.min(scenario.durationMs, clock.now + ('forMs' in fault ? fault.forMs : 0)), () => {
      trace.note('END OF', who, fault.kind);
      episode.endedAt = clock.now;
      this.busy.delete(target);
      end();
      this.cluster.update();
    });
  }

  private harmProgram(fault: ProgramFault | NatFault): () => void {
    const { network } = this;
    switch (fault.kind) {
      case 'nat':
        network.forget(fault.idleMs, fault.how);
        return () => {};
      case 'pause':
        network.clock.pauseProgram();
        return () => network.clock.resumeProgram(() => network.readSockets());
      case 'linkDown':
        return network.block();
      case 'resolverDown':
        return assign(network, 'isResolverDown', true);
    }
  }

  private harm(member: Member, { kind, lagMs = 0 }: MemberFault): () => void {
    const { ways, network } = this;
    const restart = (): void => {
      member.state = 'running';
      ways.displaced.delete(member);
    };
    switch (kind) {
      case 'stop':
        for (const connection of member.listener.connections) connection.drain();
        network.clock.after(stopMs - 1, () => member.exit());
        return restart;
      case 'displace':
      case 'kill':
        // Whatever responds at a configured address is the program's cluster, which may have been rebuilt.
        if (kind === 'displace' && !ways.configured.includes(member)) ways.displaced.add(member);
        member.exit();
        return restart;
      case 'freeze':
        return assign(member, 'state', 'frozen');
      case 'cutOff':
        return assign(member, 'state', 'cutOff');
      case 'trail':
        return assign(member, 'lagMs', lagMs);
      case 'crowded':
        return assign(member, 'isCrowded', true);
      case 'unreachable':
        return network.block(member.host);
      case 'vanish': {
        member.state = 'frozen';
        const unblock = network.block(member.host);
        return () => {
          member.exit();
          restart();
          unblock();
        };
      }
    }
  }
}

/** Returns the function that restores the previous value. */
function assign<Target, Key extends keyof Target>(target: Target, key: Key, value: Target[Key]): () => void {
  const before = target[key];
  target[key] = value;
  return () => {
    target[key] = before;
  };
}
