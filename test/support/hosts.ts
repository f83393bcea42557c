/** Simulated hosts on an isolated network: one network namespace and address per host. Requires root. */
import { type ChildProcess, execFileSync, type SpawnOptions, spawn } from 'node:child_process';
import { once } from 'node:events';
import { networkInterfaces } from 'node:os';

/** Whether this process can create network namespaces. */
export const canCreateHosts: boolean = (() => {
  const name = `quorate-${process.pid}`;
  try {
    ip('netns', 'add', name);
    ip('netns', 'del', name);
    return true;
  } catch {
    return false;
  }
})();

/**
 * A nonexistent gateway. Packets routed through it are dropped silently, whereas a blackhole route returns an error to
 * the sender.
 */
const nowhere = { address: '192.0.2.1', hardware: '02:00:00:00:00:01', table: '100' };

let networks = 0;

export class Hosts {
  private readonly running = new Set<ChildProcess>();
  private readonly network = `quorate-${process.pid}-${networks++}`;
  private readonly addresses: string[] = [];
  private readonly cuts: { readonly from: string; readonly rule: readonly string[] }[] = [];
  private hasEntered = false;

  private constructor() {
    ip('netns', 'add', this.network);
    ip('-n', this.network, 'link', 'add', 'switch', 'up', 'type', 'bridge');
  }

  /** @param addresses IPv4 addresses in a single /24 */
  static make(addresses: readonly string[]): Hosts {
    const hosts = new Hosts();
    for (const address of addresses) hosts.add(address);
    return hosts;
  }

  add(address: string): void {
    this.addresses.push(address);
    this.boot(address);
  }

  /**
   * Resets a host: it forgets its connections without telling their peers, and loses its packet filters.
   * @param killPrograms runs while the host is unplugged
   */
  async reset(address: string, killPrograms: () => Promise<unknown>): Promise<void> {
    ip('-n', this.network, 'link', 'del', this.portOf(address));
    await killPrograms();
    ip('netns', 'del', this.nameOf(address));
    this.boot(address);
  }

  private portOf(address: string): string {
    return `port${this.addresses.indexOf(address) + 1}`;
  }

  private boot(address: string): void {
    const name = this.nameOf(address);
    ip('netns', 'add', name);
    this.plug(this.portOf(address), name, address, ['-n', name]);
    ip('-n', name, 'neighbour', 'add', nowhere.address, 'lladdr', nowhere.hardware, 'dev', 'eth0');
    ip('-n', name, 'route', 'add', 'default', 'via', nowhere.address, 'dev', 'eth0', 'onlink', 'table', nowhere.table);
  }

  /** Connects this process to the simulated network under the given address. */
  enter(address: string): void {
    if (Object.keys(networkInterfaces()).some((name) => name !== 'lo'))
      throw new Error('this process already has a network interface; start it with "unshare --net"');
    this.plug('own', String(process.pid), address, []);
    this.hasEntered = true;
  }

  private plug(port: string, namespace: string, address: string, there: readonly string[]): void {
    ip('-n', this.network, 'link', 'add', port, 'type', 'veth', 'peer', 'name', 'eth0', 'netns', namespace);
    ip('-n', this.network, 'link', 'set', port, 'master', 'switch', 'up');
    ip(...there, 'link', 'set', 'lo', 'up');
    // The other hosts' ARP caches stay valid across a reset.
    const hardware = ['02:01', ...address.split('.').map((part) => Number(part).toString(16).padStart(2, '0'))];
    ip(...there, 'link', 'set', 'eth0', 'address', hardware.join(':'), 'up');
    ip(...there, 'address', 'add', `${address}/24`, 'dev', 'eth0');
  }

  /** Drops packets in one direction, like a firewall: all packets, or only those to `port`. */
  cut(from: string, to: string, port?: number): void {
    const only = port === undefined ? [] : ['ipproto', 'tcp', 'dport', String(port)];
    const rule = ['to', to, ...only, 'table', nowhere.table];
    ip('-n', this.nameOf(from), 'rule', 'add', ...rule);
    this.cuts.push({ from, rule });
  }

  /** Limits the bandwidth toward a host, or without `megabits` lifts the limit. */
  throttle(address: string, megabits?: number): void {
    const port = ['dev', this.portOf(address), 'root'];
    const limit = ['tbf', 'rate', `${megabits}mbit`, 'burst', '16kb', 'latency', '200ms'];
    const change = megabits === undefined ? ['del', ...port] : ['add', ...port, ...limit];
    execFileSync('tc', ['-n', this.network, 'qdisc', ...change], { stdio: 'pipe' });
  }

  /** Removes all packet filters added by `cut()`. */
  heal(): void {
    for (const { from, rule } of this.cuts.splice(0)) ip('-n', this.nameOf(from), 'rule', 'del', ...rule);
  }

  /** Returns the words that make a command line run on a simulated host. */
  launcherOf(address: string): string[] {
    return ['ip', 'netns', 'exec', this.nameOf(address)];
  }

  /** Starts a program on a simulated host. The program is killed when the hosts are removed. */
  start(address: string, line: readonly string[], options: SpawnOptions = {}): ChildProcess {
    const child = spawn('ip', ['netns', 'exec', this.nameOf(address), ...line], options);
    this.running.add(child);
    child.once('exit', () => this.running.delete(child));
    return child;
  }

  /** Runs a program to completion and returns its output. */
  async run(address: string, line: readonly string[], options: SpawnOptions = {}): Promise<string> {
    const child = this.start(address, line, { ...options, stdio: ['ignore', 'pipe', 'pipe'] });
    let output = '';
    const collect = (chunk: Buffer) => {
      output += chunk.toString();
    };
    child.stdout?.on('data', collect);
    child.stderr?.on('data', collect);
    await once(child, 'close');
    return output;
  }

  async remove(): Promise<void> {
    await Promise.all(
      [...this.running].map((child) => {
        child.kill('SIGKILL');
        return once(child, 'exit');
      }),
    );
    // Deleting a namespace removes its devices only asynchronously.
    if (this.hasEntered) ip('-n', this.network, 'link', 'del', 'own');
    for (const name of [...this.addresses.map((address) => this.nameOf(address)), this.network])
      ip('netns', 'del', name);
  }

  /** Returns the name of a host's network namespace. */
  nameOf(address: string): string {
    return `${this.network}-${address}`;
  }
}

function ip(...arguments_: string[]): void {
  execFileSync('ip', arguments_, { stdio: 'pipe' });
}
