/**
 * Debian hosts with systemd and sshd, each with its own network namespace, file system and clock, and a workstation
 * that runs the commands of docs/operations/deploy.md.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import path from 'node:path';
import { stripVTControlCharacters } from 'node:util';
import { Page, root } from '../docs/page.js';
import { Hosts } from '../support/hosts.js';
import { Line, type Quality } from './line.js';
import { Members } from './members.js';
import { images, podman, podmanEnvironment } from './podman.js';
import { Stranger } from './stranger.js';

export const page = new Page('docs/operations/deploy.md');
export const kubernetesPage = new Page('docs/operations/kubernetes.md');
export const securityPage = new Page('docs/operations/security.md');
export const hosts = (...numbers: number[]) => numbers.map((number) => `10.0.0.${number}`);
export const desk = '10.0.0.100';
/** The address of this process. */
export const programs = '10.0.0.200';

/** Each host's clock offset in seconds, for libfaketime. */
const clocks: Readonly<Record<string, string>> = {
  '10.0.0.2': '+20',
  '10.0.0.3': '-20',
  '10.0.0.4': '+7',
  '10.0.0.5': '-7',
};

export class Site {
  readonly machines = Hosts.make([]);
  private readonly containers: string[] = [];
  private readonly lines: Line[] = [];
  private members: Members | undefined;
  /** Root's password, which the operator types at every password prompt. */
  private password = '';

  /** Deploys the cluster of the section "Install with systemd". */
  async deploy(): Promise<Members> {
    await this.open(hosts(1, 2, 3));
    await this.install(() => this.follow('Install with systemd'));
    this.password = (await this.type('cat certs/root.password')).trim();
    this.members = new Members(await this.type('cat certs/ca.crt'), this.password);
    return this.members;
  }

  /** Runs commands that install the first three members, and asserts that those never serve an anonymous request. */
  async install(commands: () => Promise<unknown>): Promise<void> {
    const stranger = new Stranger(() => hosts(1, 2, 3));
    await commands()
      .then(() => stranger.expectDenied())
      .finally(() => stranger.stop());
  }

  /** Starts the workstation and these hosts. */
  async open(addresses: readonly string[]): Promise<void> {
    this.machines.enter(programs);
    await Promise.all([this.openDesk(), this.boot(addresses)]);
  }

  /** Boots new hosts without Quorate installed. */
  async boot(addresses: readonly string[]): Promise<void> {
    const bootOne = async (host: string) => {
      // systemd needs SYS_ADMIN to create the mount namespaces that sandbox its units.
      await this.create(host, ['--systemd=always', '--cap-add=SYS_ADMIN'], ['/lib/systemd/systemd']);
      await this.on(
        host,
        `mkdir /etc/systemd/system/quorate.service.d && cd $_
        echo [Service] > clock.conf
        echo Environment=LD_PRELOAD=$(ls /usr/lib/*/faketime/libfaketimeMT.so.1) FAKETIME=${clocks[host] ?? '+0'} FAKETIME_DONT_FAKE_MONOTONIC=1 >> clock.conf
        timeout 60 sh -c 'until systemctl is-active --quiet ssh; do sleep 0.2; done'`,
      );
    };
    await Promise.all(addresses.map(bootOne));
  }

  private async openDesk(): Promise<void> {
    await this.create(desk, ['--init'], ['sleep', 'infinity']);
    await podman('cp', path.join(root, 'quorate.tar.gz'), `${this.machines.nameOf(desk)}:/home/admin/`);
    await this.on(
      desk,
      `cd /home/admin && tar -xzf quorate.tar.gz && mv quorate-* checkout && touch .variables && chown -R admin .
      ln -s $PWD/checkout/dist/cli/main.js /usr/local/bin/quorate`,
    );
  }

  private async create(host: string, options: readonly string[], command: readonly string[]): Promise<void> {
    this.machines.add(host);
    const name = this.machines.nameOf(host);
    this.containers.push(name);
    const place = [`--name=${name}`, '--hostname=localhost', `--network=ns:/run/netns/${name}`, '--dns=none'];
    // The timeout stops the hosts of an interrupted run.
    await podman('run', '--detach', '--timeout=3600', ...place, ...options, images.machine, ...command);
  }

  /** Runs all commands of a section. */
  follow(heading: string): Promise<string> {
    return this.type(page.blocks('sh', heading).join(''));
  }

  /** Runs commands in the workstation's shell, which keeps its variables. @throws at the first command that fails */
  type(commands: string): Promise<string> {
    return podman('exec', ...this.shell(commands));
  }

  /** The same in a terminal, where the operator confirms every question and types root's password. */
  async typeInTerminal(commands: string): Promise<string> {
    const env = { ...process.env, ...podmanEnvironment };
    const terminal = spawn('podman', ['exec', '--interactive', '--tty', ...this.shell(commands)], { env });
    let screen = '';
    let answered = 0;
    terminal.stdout.setEncoding('utf8').on('data', (text: string) => {
      screen += text;
      const [, isQuestion, isPassword] =
        /(\[y\/N\] )|(password[^\n]*: $)/i.exec(stripVTControlCharacters(screen.slice(answered))) ?? [];
      if (!isQuestion && !isPassword) return;
      answered = screen.length;
      terminal.stdin.write(`${isQuestion ? 'y' : this.password}\r`);
    });
    const [code] = await once(terminal, 'close');
    if (code !== 0) throw new Error(`${commands} exited with ${code}:\n${screen}`);
    return screen;
  }

  private shell(commands: string): string[] {
    const script = `cd; . ./.variables; set -a\n${commands}\nexport -p > ~/.variables`;
    return ['--user=admin', this.machines.nameOf(desk), 'bash', '-ec', script];
  }

  /** Runs commands as root on a host. */
  on(host: string, commands: string): Promise<string> {
    return podman('exec', this.machines.nameOf(host), 'bash', '-ec', commands);
  }

  /** Stops a host without closing its connections, so that its peers get no notice. */
  async powerOff(host: string): Promise<void> {
    this.machines.cut(host, 'all');
    await podman('kill', this.machines.nameOf(host));
    await podman('wait', this.machines.nameOf(host));
  }

  async powerOn(host: string): Promise<void> {
    this.machines.heal();
    await podman('start', this.machines.nameOf(host));
  }

  /** Puts a slow link between each pair of hosts. This process keeps its fast links. */
  async spread(addresses: readonly string[], quality: Quality): Promise<void> {
    for (const [position, a] of addresses.entries())
      for (const b of addresses.slice(position + 1)) this.lines.push(await Line.between(this.machines, a, b, quality));
  }

  /** Removes all partitions and slow links. */
  async heal(): Promise<void> {
    this.machines.heal();
    for (const line of this.lines.splice(0)) await line.remove();
  }

  /** Returns the last log lines of all members. */
  async logs(): Promise<string> {
    const journal = ['journalctl', '--unit=quorate', '--lines=20', '--output=cat'];
    const logs = this.containers.map((name) => podman('exec', name, ...journal).catch(() => ''));
    return (await Promise.all(logs)).join('\n');
  }

  async remove(): Promise<void> {
    await this.heal();
    await this.members?.close();
    if (this.containers.length > 0) await podman('rm', '--force', '--ignore', '--time=0', ...this.containers);
    await this.machines.remove();
  }
}
