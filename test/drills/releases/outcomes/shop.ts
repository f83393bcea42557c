/** One cell: three servers and their callers, any jobs, and the backend that records which value each of them uses. */
import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { createServer, get } from 'node:http';
import type { AddressInfo } from 'node:net';
import { setTimeout as pause } from 'node:timers/promises';
import { freePort } from '../../../../src/testing/index.js';
import { GrpcCaller } from '../../../clients/grpc/calls.js';
import type { Program } from '../../../compat/languages.js';
import { collect, hasEnded, launch, stop } from '../../../compat/processes.js';
import type { Cluster, Site } from '../../site.js';

export interface ShopProgram extends Program {
  /** It is one of the servers in test/clients/grpc, which have no paths. */
  readonly isGrpc?: boolean;
}

export interface Query {
  /** A server's port, or a job's name. */
  readonly from: string;
  readonly isNew: boolean;
  readonly path: string;
}

/** By default, the backend responds with 200 after 50 ms. */
export type Behavior = (query: Query) => { readonly status?: number; readonly ms?: number } | false;

/** The time for one change of canaries to reach both servers. */
const handoverMs = 1_000;

export class Shop {
  readonly document: string;
  behavior: Behavior = () => false;
  /** By default, callers never give up, so a server has to notice by itself that a request hangs. */
  timeoutMs: number | undefined;
  /** The programs that have used the new value, and those whose latest query did. */
  readonly reached = new Set<string>();
  readonly holding = new Set<string>();
  /** The most servers that have had the new value at the same time. */
  mostHolding = 0;
  /** The ports of its servers. */
  ports: readonly string[] = [];
  private readonly changedAtMs = new Map<string, number>();
  private readonly heldAtMs = new Map<string, number>();
  private readonly processes = new Map<string, ChildProcess>();
  private readonly grpcCallers = new Map<string, GrpcCaller>();
  private isStopped = false;
  private readonly backend = createServer({ keepAliveTimeout: 0 }, ({ url = '' }, response) => {
    const [, from = '', value, path = ''] = url.split('/');
    const isNew = value === 'new';
    if (isNew) this.reached.add(from);
    if (isNew !== this.holding.has(from)) this.changedAtMs.set(from, Date.now());
    this.holding[isNew ? 'add' : 'delete'](from);
    if (isNew) this.noteHolder(from);
    const { status = 200, ms = 50 } = this.behavior({ from, isNew, path }) || {};
    setTimeout(() => response.writeHead(status, { 'content-length': 0 }).end(), ms).unref();
  });

  constructor(
    readonly site: Site<Cluster>,
    private readonly token: string,
    private readonly program: ShopProgram,
    private readonly service: string,
    readonly namespace = 'default',
  ) {
    this.document = `${namespace}/${service}/value`;
  }

  async open(): Promise<void> {
    await once(this.backend.listen(0, '127.0.0.1'), 'listening');
    await this.site.admin.config.put(this.document, 'old');
  }

  async addServers(): Promise<void> {
    const { registry } = this.site.admin;
    const check = this.program.isGrpc ? ({ kind: 'tcp' } as const) : ({ kind: 'http', path: '/health' } as const);
    await registry.putService(this.namespace, this.service, { checks: [{ ...check, intervalMs: 2_000, fall: 2 }] });
    const ports = [await freePort(), await freePort(), await freePort()].map(String);
    const children = ports.map((port) => this.startServer(port));
    const logs = children.map(({ stderr }) => collect(stderr));
    await this.site.until(`${this.service} has started`, async () => {
      if (children.some(hasEnded)) throw new Error(logs.map((log) => log()).join(''));
      const instances = await registry.listInstances(this.namespace, this.service);
      return instances.filter(({ health }) => health === 'PASSING').length === ports.length;
    });
    this.ports = ports;
    if (this.program.isGrpc) for (const port of ports) this.grpcCallers.set(port, new GrpcCaller(Number(port)));
  }

  /** Keeps calling a server. */
  call(port: string, path: string, perSecond: number, leaveAfterMs?: number): void {
    this.repeat(
      () => 1_000 / perSecond,
      () => this.send(port, path, leaveAfterMs),
    );
  }

  send(port: string, path: string, leaveAfterMs = this.timeoutMs): void {
    const options = leaveAfterMs ? { signal: AbortSignal.timeout(leaveAfterMs) } : {};
    const caller = this.grpcCallers.get(port);
    if (caller) void caller.call('', options);
    else get(`http://127.0.0.1:${port}${path}`, options, (response) => response.resume()).on('error', () => {});
  }

  /** Runs an action after each pause, until the shop stops. */
  repeat(pauseMs: () => number, action: () => void): void {
    setTimeout(() => {
      if (this.isStopped) return;
      action();
      this.repeat(pauseMs, action);
    }, pauseMs()).unref();
  }

  /** Returns how long a program has used its current value, or infinity if it has never used another. */
  msSinceChange(name: string): number {
    return Date.now() - (this.changedAtMs.get(name) ?? Number.NEGATIVE_INFINITY);
  }

  async restart(port: string): Promise<void> {
    const child = this.processes.get(port);
    if (child) await stop(child);
    this.startServer(port);
  }

  /** Runs a job again and again, and resolves after its second run. */
  async schedule(name: string, everyMs: number): Promise<void> {
    let runs = 0;
    const loop = async () => {
      for (; !this.isStopped; runs++) {
        const child = this.start(name, { QUORATE_CONSUMER: `${this.service}-${name}` });
        await Promise.all([once(child, 'exit'), pause(everyMs, undefined, { ref: false })]);
      }
    };
    await Promise.race([loop(), this.site.until(`${name} has run twice`, () => runs >= 2)]);
    // A release that starts during a run would find the job connected.
    await pause(everyMs / 2);
  }

  async stop(): Promise<void> {
    this.isStopped = true;
    await Promise.all([...this.processes.values()].map((child) => stop(child, 'SIGKILL')));
    for (const caller of this.grpcCallers.values()) caller.close();
    this.backend.close().closeAllConnections();
  }

  private startServer(port: string): ChildProcess {
    return this.start(port, { QUORATE_SERVICE: `${this.namespace}/${this.service}`, PORT: port });
  }

  private start(name: string, variables: NodeJS.ProcessEnv): ChildProcess {
    const { endpoints, directory } = this.site.cluster;
    const env = {
      ...this.program.env,
      ...variables,
      PATH: process.env.PATH,
      HOME: directory,
      QUORATE_ENDPOINTS: endpoints.join(),
      QUORATE_TOKEN: this.token,
      DOCUMENT: this.document,
      BACKEND: `http://127.0.0.1:${(this.backend.address() as AddressInfo).port}/${name}`,
    };
    const child = launch(this.program.command, { env, stdio: ['ignore', 'ignore', 'pipe'] });
    child.stderr?.resume();
    this.processes.set(name, child);
    return child;
  }

  /** A former canary stays in `holding` until its next query, so only servers that were seen since then count. */
  private noteHolder(from: string): void {
    this.heldAtMs.set(from, Date.now());
    const sinceMs = (this.changedAtMs.get(from) ?? 0) + handoverMs;
    const others = [...this.heldAtMs].filter(([name, atMs]) => name !== from && atMs > sinceMs);
    this.mostHolding = Math.max(this.mostHolding, 1 + others.length);
  }
}
