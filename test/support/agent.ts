/** A `quorate agent` process on free loopback ports. */
import { Resolver } from 'node:dns/promises';
import type { TestCluster } from './cluster.js';
import { type CommandResult, type RunningCommand, start } from './command.js';
import { freePorts } from './ports.js';
import { until } from './until.js';

export interface Response {
  readonly status: number;
  readonly index: string;
  readonly text: string;
  // biome-ignore lint/suspicious/noExplicitAny: tests inspect arbitrary JSON.
  readonly json: any;
}

/** Sends a request to Consul's API at host:port. */
export async function consulRequest(
  address: string,
  line: string,
  body?: unknown,
  headers: Record<string, string> = {},
): Promise<Response> {
  const [method, path] = line.split(' ');
  const sent = typeof body === 'object' ? JSON.stringify(body) : body?.toString();
  const response = await fetch(`http://${address}/v1/${path}`, { method, headers, body: sent });
  const text = await response.text();
  const json = response.headers.get('content-type') === 'application/json' ? JSON.parse(text) : undefined;
  return { status: response.status, index: response.headers.get('x-consul-index') ?? '', text, json };
}

export class TestAgent {
  readonly resolver = new Resolver({ timeout: 5_000, tries: 2 });
  private running: RunningCommand | undefined;

  private constructor(
    private readonly cluster: TestCluster,
    private readonly flags: readonly string[],
    readonly http: string,
    readonly dns: string,
  ) {
    this.resolver.setServers([dns]);
  }

  /** Chooses the ports without starting the agent. */
  static prepare(cluster: TestCluster, ...flags: string[]): Promise<TestAgent> {
    return TestAgent.prepareOn('127.0.0.1', cluster, ...flags);
  }

  /** @param host an IPv6 address needs brackets */
  static async prepareOn(host: string, cluster: TestCluster, ...flags: string[]): Promise<TestAgent> {
    const [http, dns] = await freePorts(2);
    return new TestAgent(cluster, flags, `${host}:${http}`, `${host}:${dns}`);
  }

  boot(...flags: string[]): RunningCommand {
    this.running = start(this.cluster, 'agent', '--http', this.http, '--dns', this.dns, ...this.flags, ...flags);
    return this.running;
  }

  /** Starts the agent and waits until it has joined and registered its files. */
  async start(...flags: string[]): Promise<this> {
    const running = this.boot(...flags);
    await until('the agent is ready', () => {
      if (running.errors !== '') throw new Error(running.errors);
      return running.output.includes('the agent is ready');
    });
    return this;
  }

  get pid(): number {
    return this.running?.pid ?? 0;
  }

  get output(): string {
    return this.running?.output ?? '';
  }

  request(line: string, body?: unknown, headers?: Record<string, string>): Promise<Response> {
    return consulRequest(this.http, line, body, headers);
  }

  signal(signal: NodeJS.Signals): void {
    this.running?.signal(signal);
  }

  async stop(signal: NodeJS.Signals = 'SIGKILL'): Promise<CommandResult | undefined> {
    this.signal(signal);
    return this.running?.ended();
  }
}
