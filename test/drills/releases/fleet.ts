/** The programs of one cell: one service, whose programs all follow one document. */
import type { ChildProcess } from 'node:child_process';
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { packageFile } from '../../../src/base/package.js';
import { freePort } from '../../../src/testing/index.js';
import { collect, hasEnded, launch, stop } from '../../compat/processes.js';
import type { Login } from '../program.js';
import type { Site } from '../site.js';
import type { Consumer } from './consumers.js';
import type { AppInput } from './programs/app.js';

export interface Surroundings {
  readonly site: Site;
  readonly login: Login;
  scrape(target: string): void;
}

/** Shorter than the defaults, so that a step takes 21 s instead of 47 s. */
const check = { kind: 'http', path: '/health', intervalMs: 2_000, fall: 2 } as const;
export const stepMs = 21_000;

let hosts = 0;

export class Fleet {
  readonly document: string;
  /** Whether a supervisor starts a program again after a crash. */
  restarts = false;
  isScraped = false;
  /** The running programs by ID, each with its sidecar. */
  readonly programs = new Map<string, ChildProcess[]>();
  private readonly directory: string;
  private readonly record: string;
  private readonly logs: (() => string)[] = [];

  constructor(
    readonly around: Surroundings,
    readonly consumer: Consumer,
    readonly service: string,
    private readonly owner = service,
  ) {
    this.document = `default/${owner}${consumer.reads === 'guide' ? '.json' : '/application.properties'}`;
    this.directory = path.join(around.site.cluster.directory, service);
    this.record = path.join(this.directory, 'loaded');
    mkdirSync(this.directory);
    writeFileSync(this.record, '');
    around.site.onStop(() => this.stop());
  }

  /** Returns the document that puts a program into this mode. The guides' programs reject an empty message. */
  contentOf(mode: string): string {
    return this.consumer.reads === 'guide'
      ? JSON.stringify({ message: mode === 'rejects' ? '' : mode })
      : `mode=${mode}`;
  }

  async prepare(size: number): Promise<void> {
    const { config, registry } = this.around.site.admin;
    if (this.owner === this.service) await config.put(this.document, this.contentOf('stable'));
    if (this.consumer.registers !== 'consul') await registry.putService('default', this.service, { checks: [check] });
    await this.add(size);
  }

  /** Starts programs, and waits until they pass their checks and are listed as consumers. */
  async add(count: number): Promise<void> {
    const { site } = this.around;
    const ports = await Promise.all(Array.from({ length: count }, () => this.start()));
    await site.until(`${this.service} has started`, async () => {
      if ([...this.programs.values()].flat().some(hasEnded)) throw new Error(this.logs.map((log) => log()).join(''));
      const instances = await site.admin.registry.listInstances('default', this.service);
      if (!ports.every((port) => instances.some((each) => each.port === port && each.health === 'PASSING')))
        return false;
      return (await site.admin.config.consumers(this.document)).total >= this.programs.size;
    });
  }

  async terminate(id: string): Promise<void> {
    for (const child of this.programs.get(id) ?? []) await stop(child);
    this.programs.delete(id);
  }

  /** Returns the IDs of the programs that have loaded this value, by their own account. */
  loaded(mode: string): string[] {
    const lines = readFileSync(this.record, 'utf8')
      .split('\n')
      .map((line) => line.split(' '));
    return [...new Set(lines.flatMap(([id = '', value]) => (value === mode ? id : [])))];
  }

  async stop(): Promise<void> {
    this.restarts = false;
    await Promise.all([...this.programs.values()].flat().map((child) => stop(child, 'SIGKILL')));
    rmSync(this.record, { force: true });
  }

  /** Starts a program on a loopback address of its own, and returns its port. */
  private async start(): Promise<number> {
    const { around, consumer, service, record } = this;
    const { reads, registers, command, names } = consumer;
    const host = hosts++;
    const id = `app-${host}`;
    const identity = {
      ...(names !== 'nothing' && { service: `default/${service}` }),
      ...(names ? { name: `reader-${host}` } : { instance: id }),
    };
    const address = `127.0.${1 + Math.floor(host / 250)}.${1 + (host % 250)}`;
    const { members, endpoints } = around.site.cluster;
    const place = { address, port: await freePort(), record, syncDirectory: path.join(this.directory, id) };
    // A mount's consumer is a host, and without agents all loopback addresses are one host.
    const agent = reads === 'consul' ? `127.0.0.1:${await freePort()}` : undefined;
    const input: AppInput = {
      ...around.login,
      agent,
      ...place,
      reads,
      registers,
      command,
      members,
      service,
      owner: this.owner,
      id,
      identity,
    };
    const env = {
      PATH: process.env.PATH,
      HOME: this.directory,
      QUORATE_ENDPOINTS: endpoints.join(),
      QUORATE_TOKEN: input.token,
      DRILL_INPUT: JSON.stringify(input),
    };
    const children: ChildProcess[] = [];
    const supervise = (command: readonly string[]): void => {
      const child = launch(command, { env, stdio: ['ignore', 'ignore', 'pipe'] });
      children.push(child);
      this.logs.push(collect(child.stderr));
      child.on('exit', () => void pause(1_000).then(() => this.restarts && supervise(command)));
    };
    this.programs.set(id, children);
    for (const command of await this.commandsOf(input)) supervise(command);
    if (this.isScraped) around.scrape(`${address}:${input.port}`);
    return input.port;
  }

  private async commandsOf(input: AppInput) {
    const { reads, registers, agent, service, id, identity, address, port, syncDirectory } = input;
    const source = reads === 'client' || reads === 'nacos' || reads === 'guide' ? reads : 'plain';
    const program = await this.around.site.commandOf(new URL(`programs/${source}.ts`, import.meta.url));
    const quorate = [process.execPath, packageFile('dist/cli/main.js')];
    if (agent) return [program, [...quorate, 'agent', '--node', id, '--address', address, '--http', agent, '--no-dns']];
    if (reads !== 'files') return [program];
    const prefix = `default/${service}`;
    const validate = `if grep -q rejects {}/application.properties; then echo ${id} rejects >> '${this.record}'; false; fi`;
    const sync = ['config', 'sync', prefix, syncDirectory, '--check', validate, '--consumer', JSON.stringify(identity)];
    const run = `run --service ${prefix} --id ${id} --address ${address} --port ${port} --sync ${prefix}`.split(' ');
    if (registers !== 'run') return [program, [...quorate, ...sync]];
    const files = ['--sync-dir', syncDirectory, '--sync-check', validate, '--no-restart'];
    return [[...quorate, ...run, ...files, '--', ...program]];
  }
}
