/** A three-member cluster that serves the Nacos protocol, and the programs that use it. */
import { statSync } from 'node:fs';
import path from 'node:path';
import { present } from '../../../../src/base/assert.js';
import { connect, type QuorateClient } from '../../../../src/client/index.js';
import { stop } from '../../../compat/processes.js';
import { TestCluster, type TestClusterOptions } from '../../../support/cluster.js';
import { until } from '../../../support/until.js';
import type { Program } from './program.js';

export interface Login {
  readonly username: string;
  readonly password: string;
}

export interface DeploymentOptions extends Pick<TestClusterOptions, 'tls' | 'limits'> {
  /** Enables authentication, and creates the programs' user with these grants. */
  readonly grants?: readonly string[] | undefined;
}

const password = 'not-a-secret';
const timeoutMs = 60_000;

/** The metrics count only gRPC requests, so a preloaded script counts the HTTP requests in this file. */
const httpRequestsFile = ({ directory }: TestCluster) => path.join(directory, 'http-requests');

function boot(cluster: TestCluster, name: string): void {
  const preload = new URL(`count-requests.mjs?${encodeURIComponent(httpRequestsFile(cluster))}`, import.meta.url);
  cluster.boot(name, { preload });
}

export class Deployment {
  private readonly programs: Program[] = [];

  private constructor(
    readonly cluster: TestCluster,
    /** A native client with full access. */
    readonly root: QuorateClient,
    private readonly token: string | undefined,
    /** Undefined if authentication is disabled. */
    readonly login: Login | undefined,
  ) {}

  static async start({ grants, ...more }: DeploymentOptions = {}): Promise<Deployment> {
    const cluster = await TestCluster.prepare({ nacos: true, timers: 'default', ...more });
    try {
      for (const { name } of cluster.members) boot(cluster, name);
      await cluster.leader();
      const options = { endpoints: cluster.endpoints, tls: cluster.tls, timeoutMs };
      if (!grants) return new Deployment(cluster, connect({ ...options, anonymous: true }), undefined, undefined);
      const { auth } = cluster.client();
      await auth.addRole('app', grants, { timeoutMs });
      await auth.addUser('app', { password, roles: ['app'], timeoutMs });
      await auth.enable('root', password, { timeoutMs });
      const { session: token } = await auth.login('root', password, { timeoutMs });
      return new Deployment(cluster, connect({ ...options, token }), token, { username: 'app', password });
    } catch (error) {
      await cluster.stop();
      throw error;
    }
  }

  /** The members' Nacos addresses. */
  get servers(): string[] {
    return this.cluster.members.map(({ nacos }) => present(nacos, 'the member serves Nacos'));
  }

  /** Starts a program in a new home directory, and stops it with the deployment. */
  run<P extends Program>(name: string, start: (home: string) => P): P {
    const program = start(path.join(this.cluster.directory, `${name}-${this.programs.length}`));
    this.programs.push(program);
    return program;
  }

  /** Returns a driver's environment variables. */
  environment(app: string, login = this.login): NodeJS.ProcessEnv {
    return {
      SERVERS: this.servers.join(),
      APP: app,
      TIER: `of-${app}`,
      USERNAME: login?.username,
      PASSWORD: login?.password,
    };
  }

  /** Sends an HTTP request with full access, and returns the body of a successful response. */
  async http(address: string | undefined, target: string, init: RequestInit = {}): Promise<string> {
    const headers = new Headers(init.headers);
    const url = new URL(target, `http://${address}`);
    if (this.token && target.startsWith('/nacos/')) url.searchParams.set('accessToken', this.token);
    else if (this.token) headers.set('authorization', `Bearer ${this.token}`);
    const response = await fetch(url, { ...init, headers });
    const text = await response.text();
    if (!response.ok) throw new Error(`${target}: HTTP ${response.status} ${text}`);
    return text;
  }

  /** Returns a count of Nacos requests over gRPC and HTTP. It is monotonic only while no member restarts. */
  async requests(): Promise<number> {
    const pages = await Promise.all(this.cluster.endpoints.map((address) => this.http(address, '/metrics')));
    const samples = pages.join('\n').matchAll(/^grpc_server_started_total\S*"nacos"\S* (\d+)$/gm);
    const overHttp = statSync(httpRequestsFile(this.cluster), { throwIfNoEntry: false })?.size ?? 0;
    return [...samples].reduce((sum, [, count]) => sum + Number(count), overHttp);
  }

  /**
   * Kills and restarts each member in turn. SDKs pick their server at random, so this is what ensures that every client
   * loses its member. It also kills a leader. Rust's SDK moves to the next server of its list and then needs up to a
   * minute to listen again, so the kills go backwards instead of following it.
   * @param whileDown runs right after each kill
   */
  async killEachMember(whileDown: (name: string) => Promise<void>): Promise<void> {
    for (const { name } of this.cluster.members.toReversed()) {
      await this.cluster.kill(name);
      await whileDown(name);
      boot(this.cluster, name);
      const member = this.cluster.member(name);
      const isReady = () =>
        this.http(member.nacos, '/nacos/v1/console/health/readiness').then(
          () => true,
          () => false,
        );
      await until(`${name} is ready`, isReady, timeoutMs, 200);
    }
  }

  /** Returns the members' warnings and errors. */
  warnings(): string[] {
    const lines = this.cluster.started.flatMap((name) => this.cluster.output(name).split('\n'));
    return lines.filter((line) => /"level":"?(warn|error|fatal|[456]0)/.test(line));
  }

  logs(): string {
    return [...this.programs.map((program) => program.log()), ...this.warnings()].join('\n');
  }

  async stop(): Promise<void> {
    await Promise.all(this.programs.map(({ child }) => stop(child, 'SIGKILL')));
    await this.root.close();
    await this.cluster.stop();
  }
}
