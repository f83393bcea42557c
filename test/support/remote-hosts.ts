/** Simulated hosts, from which a member on this host's loopback interface looks like a remote one. Requires root. */
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { connect, createServer } from 'node:net';
import path from 'node:path';
import { pipeline } from 'node:stream';
import { parseAddress } from '../../src/base/settings/address.js';
import { removeDirectory, temporaryDirectory } from '../../src/testing/cleanup.js';
import { Hosts } from './hosts.js';

/** Members on loopback accept this name without a setting. */
export const remoteMember = { name: 'members.internal', ipv4: '10.77.0.1', ipv6: 'fd77::1', port: 7101 } as const;

/** Runs on the member's simulated host. It is also a DNS server that never responds. */
const relay = `
  const net = require('node:net');
  require('node:dgram').createSocket('udp4').bind(53);
  net.createServer((socket) => require('node:stream').pipeline(socket, net.connect(process.argv[1]), socket, () => {}))
    .listen(${remoteMember.port}, '::', () => console.log('listening'));`;

export class RemoteHosts {
  private readonly hosts = Hosts.make([remoteMember.ipv4]);
  private readonly directory = temporaryDirectory();
  private readonly server = createServer();

  static async start(endpoint: string): Promise<RemoteHosts> {
    const remote = new RemoteHosts();
    await remote.relayTo(endpoint).catch(async (error) => {
      await remote.remove();
      throw error;
    });
    return remote;
  }

  private async relayTo(endpoint: string): Promise<void> {
    const [member, socketFile] = [parseAddress(endpoint), path.join(this.directory, 'socket')];
    if (!member) throw new Error(`${endpoint} is not host:port`);
    this.setDns('up');
    this.ip(remoteMember.ipv4, `address add ${remoteMember.ipv6}/64 dev eth0 nodad`);
    this.server.on('connection', (socket) => pipeline(socket, connect(member), socket, () => {}));
    await once(this.server.listen(socketFile), 'listening');
    const child = this.hosts.start(remoteMember.ipv4, [process.execPath, '-e', relay, socketFile]);
    const exited = once(child, 'exit').then(() => Promise.reject(new Error('the relay has exited')));
    await Promise.race([child.stdout && once(child.stdout, 'data'), exited]);
  }

  /**
   * Adds a host in 10.77.0.0/24, and returns the words that make a command line run on it.
   * @param ipv6 its only address, in fd77::/64. `host` is then just its name.
   */
  add(host: string, ipv6?: string): string[] {
    this.hosts.add(host);
    if (ipv6) this.ip(host, '-4 address flush dev eth0', `address add ${ipv6}/64 dev eth0 nodad`);
    const mounts = 'mount --bind "$0/hosts" /etc/hosts && mount --bind "$0/resolv.conf" /etc/resolv.conf && exec "$@"';
    return [...this.hosts.launcherOf(host), 'unshare', '--mount', 'sh', '-c', mounts, this.directory];
  }

  ip(host: string, ...commands: string[]): void {
    for (const each of commands) execFileSync('ip', ['-n', this.hosts.nameOf(host), ...each.split(' ')]);
  }

  /** Decides whether the member's name has an address of each family, fails at once, or times out after 30 s. */
  setDns(state: 'up' | 'down' | 'silent'): void {
    const { name, ipv4, ipv6 } = remoteMember;
    const records = state === 'up' ? `${ipv4} ${name}\n${ipv6} ${name}\n` : '';
    const server = state === 'silent' ? ipv4 : '127.0.0.1';
    writeFileSync(path.join(this.directory, 'hosts'), `127.0.0.1 localhost\n${records}`);
    writeFileSync(path.join(this.directory, 'resolv.conf'), `nameserver ${server}\noptions timeout:30 attempts:1\n`);
  }

  /** Whether a connection from a simulated host succeeds. */
  async connects(from: string, host: string, port: number): Promise<boolean> {
    const script = `require('node:net').connect(${port}, '${host}', () => process.exit(console.log('connected')))`;
    return (await this.hosts.run(from, [process.execPath, '-e', script])) === 'connected\n';
  }

  async remove(): Promise<void> {
    await this.hosts.remove();
    this.server.close();
    await removeDirectory(this.directory);
  }
}
