/**
 * A link between two hosts with latency, packet loss or limited bandwidth. It uses vde's wirefilter, because not every
 * kernel has netem.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import type { Hosts } from '../support/hosts.js';
import { succeed } from './podman.js';

export interface Quality {
  readonly roundTripMs: number;
  /** Packet loss in each direction. */
  readonly lossPercent?: number;
  /** Bandwidth in Mbit/s in each direction. */
  readonly megabits?: number;
}

type End = readonly [namespace: string, own: string, other: string];

export class Line {
  private constructor(
    private readonly ends: readonly End[],
    private readonly wire: ChildProcess,
  ) {}

  /** Routes the traffic between two hosts over a new link. Open connections survive. */
  static async between(machines: Hosts, a: string, b: string, quality: Quality): Promise<Line> {
    const left: End = [machines.nameOf(a), a, b];
    const right: End = [machines.nameOf(b), b, a];
    const ends = [left, right];
    // Disable ARP, because lost ARP packets would add pauses that a routed link does not have.
    const asRouted = 'address 02:00:00:00:00:02 arp off';
    for (const end of ends) await at(end, `ip tuntap add $tap mode tap; ip link set $tap ${asRouted} up`);
    const filter = ['wirefilter', '--delay', `${quality.roundTripMs / 2}`, '--loss', `${quality.lossPercent ?? 0}`];
    // dpipe puts the three programs in one process group.
    const wire = spawn('dpipe', [...plug(left), '=', ...filter, '=', ...plug(right)], {
      stdio: 'ignore',
    });
    for (const end of ends) {
      await at(end, 'timeout 30 sh -c "while ip link show $tap | grep -q NO-CARRIER; do sleep 0.02; done"');
      if (quality.megabits)
        await at(end, `tc qdisc add dev $tap root tbf rate ${quality.megabits}mbit burst 16k latency 100ms`);
    }
    for (const end of ends) await at(end, 'ip route add $other dev $tap src $own');
    return new Line(ends, wire);
  }

  async remove(): Promise<void> {
    for (const end of this.ends) await at(end, 'ip route del $other dev $tap');
    const ended = once(this.wire, 'exit');
    if (this.wire.pid !== undefined) process.kill(-this.wire.pid, 'SIGKILL');
    await ended;
    for (const end of this.ends) await at(end, 'ip link del $tap');
  }
}

function plug([namespace, , other]: End): string[] {
  return ['ip', 'netns', 'exec', namespace, 'vde_plug', `tap://to${other}`];
}

function at([namespace, own, other]: End, script: string): Promise<string> {
  return succeed(['ip', 'netns', 'exec', namespace, 'sh', '-ec', script], { env: { own, other, tap: `to${other}` } });
}
