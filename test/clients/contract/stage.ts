/** One run of a scenario with one library. It has its own namespace, directory, programs and proxies. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { createServer } from 'node:http';
import path from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { replaceFile } from '../../../src/base/system/replace-file.js';
import type { Instance, InstanceData, QuorateClient } from '../../../src/client/index.js';
import { GrpcCaller } from '../grpc/calls.js';
import type { Launch } from '../languages.js';
import { expectSoon, TimingError } from './expectations.js';
import { type Fixtures, longLease, type Site } from './fixtures.js';
import { type LibraryName, libraries } from './libraries.js';
import { type ClientOptions, Program } from './program.js';
import { MemberProxy } from './proxy.js';
import { http2 } from './request.js';

export interface StartOptions extends ClientOptions {
  /** The members in QUORATE_ENDPOINTS. The default is the stage's `member`. */
  readonly via?: readonly { readonly endpoint: string }[];
  readonly env?: NodeJS.ProcessEnv;
  /** Another build of a test program. */
  readonly launch?: Launch;
  /** A command that runs the program. */
  readonly launcher?: readonly string[];
}

export interface Setup {
  readonly library: LibraryName;
  readonly server: string;
  readonly caller: string;
  readonly launch: Launch;
  readonly fixtures: Fixtures;
  readonly directory: string;
  /** Runs CPU-bound work, only as much at a time as the host can take. */
  throttle<T>(work: () => Promise<T>): Promise<T>;
}

/** The host lacks something that the scenario needs. */
export class Unsupported extends Error {}

export class Stage {
  readonly library: LibraryName;
  readonly fixtures: Fixtures;
  readonly namespace: string;
  /** Starts with the value "one". */
  readonly document: string;
  /** The service that programs call, and the one that they belong to. */
  readonly db: string;
  readonly web: string;
  private readonly programs: Program[] = [];
  private readonly cleanups: (() => unknown)[] = [];

  private constructor(
    readonly setup: Setup,
    readonly admin: QuorateClient,
    /** The way to the main cluster. */
    readonly member: MemberProxy,
  ) {
    const namespace = path.basename(setup.directory);
    [this.library, this.fixtures, this.namespace] = [setup.library, setup.fixtures, namespace];
    [this.document, this.db, this.web] = [`${namespace}/app`, `${namespace}/db`, `${namespace}/web`];
    this.defer(() => member.close());
  }

  static async create(setup: Setup): Promise<Stage> {
    const { admin, endpoint } = await setup.fixtures.main();
    const port = await setup.fixtures.freePort();
    const member = await MemberProxy.start(libraries[setup.library].protocol, port, endpoint, []);
    const stage = new Stage(setup, admin, member);
    await stage.put('one');
    return stage;
  }

  /** Starts a program, and creates its client. */
  start({ via, env, launch, launcher, ...options }: StartOptions = {}): Promise<Program> {
    return this.setup.throttle(async () => {
      const consumer = options.service === undefined && { QUORATE_CONSUMER: `worker-${this.programs.length + 1}` };
      const program = await this.spawn({ ...consumer, ...env }, via, launch, launcher);
      await program.run('connect', options);
      return program;
    });
  }

  /** Starts a program that has confirmed the document. With a `service`, it is also registered. */
  async watching({ file, ...options }: StartOptions & { readonly file?: string } = {}): Promise<Program> {
    const program = await this.start(options);
    if (options.service) await program.run('register');
    await program.run('watch', { name: this.document, file });
    await this.untilConfirmed();
    if (options.service) await this.untilRegistered(program);
    return program;
  }

  /** Starts a program that also runs a server. */
  async serving(options: StartOptions = {}): Promise<Program> {
    const program = await this.start({ service: this.web, ...options });
    const { server, throttle } = this.setup;
    program.isHttp2 = server === http2;
    // The built-in servers register the instance themselves, and Go has no other.
    if (server !== 'built-in' && this.library !== 'Go') await program.run('register');
    await program.run('watch', { name: this.document });
    await throttle(async () => {
      await program.run('serve', { server });
      await expectSoon(async () => assert.equal(await program.request('/health'), 200));
    });
    await this.untilRegistered(program);
    await this.untilConfirmed();
    return program;
  }

  /** Starts the gRPC server of a scenario for `grpcServers`. That program takes no commands. */
  async servingGrpc(): Promise<{ readonly program: Program; readonly caller: GrpcCaller }> {
    const program = await this.setup.throttle(async () => {
      const started = await this.spawn({
        QUORATE_SERVICE: this.web,
        DOCUMENT: this.document,
        SERVER: this.setup.server,
      });
      await this.untilRegistered(started);
      return started;
    });
    await this.untilConfirmed();
    const caller = new GrpcCaller(program.port);
    this.defer(() => caller.close());
    return { program, caller };
  }

  /** Returns another way to a member, by default that of the main cluster. */
  async proxy(site?: Site, member?: string): Promise<MemberProxy> {
    const { endpoint, cluster } = site ?? (await this.fixtures.main());
    const port = await this.fixtures.freePort();
    const proxy = await MemberProxy.start(
      libraries[this.library].protocol,
      port,
      member ?? endpoint,
      cluster.endpoints,
    );
    this.defer(() => proxy.close());
    return proxy;
  }

  /** Returns what looks like three members of the main cluster. */
  async threeMembers(): Promise<MemberProxy[]> {
    return [this.member, await this.proxy(), await this.proxy()];
  }

  /** Creates a user of the secure cluster, and returns the options for a program that logs in as that user. */
  async login(grants: readonly string[]) {
    const { admin, cluster, endpoint } = await this.fixtures.secure();
    const user = this.namespace;
    await admin.auth.addRole(user, grants);
    await admin.auth.addUser(user, { roles: [user] });
    await this.put('one', admin);
    const { secret } = await admin.auth.createToken('first', { user });
    const env = { QUORATE_CACERT: path.join(cluster.directory, 'certs/ca.crt'), QUORATE_TOKEN: secret };
    return { admin, env, via: [{ endpoint: `https://${endpoint}` }] };
  }

  async put(value: string, { config } = this.admin): Promise<void> {
    await config.put(this.document, value);
  }

  /** Registers an instance of `db`. Unless it is given a port, it refuses connections. */
  async add(id: string, details: Partial<InstanceData> = {}, { registry } = this.admin): Promise<void> {
    const { port = await this.fixtures.freePort() } = details;
    await registry.grant(
      { namespace: this.namespace, service: 'db', id, address: '127.0.0.1', port, ...details },
      longLease,
    );
  }

  /** Registers an instance that responds with its ID. It fails on the path /fail, and never responds on /hang. */
  async addServer(id: string, details: Partial<InstanceData> = {}): Promise<{ isHealthy: boolean }> {
    const [state, port] = [{ isHealthy: true }, await this.fixtures.freePort()];
    const server = createServer({ keepAliveTimeout: 0 }, ({ url }, response) => {
      if (url === '/refuse') response.writeHead(401).end();
      else if (url !== '/hang') response.writeHead(url === '/fail' || !state.isHealthy ? 500 : 200).end(id);
    });
    this.defer(() => server.close().closeAllConnections());
    await once(server.listen(port, '127.0.0.1'), 'listening');
    await this.add(id, { port, ...details });
    return state;
  }

  async remove(id: string, service = 'db'): Promise<void> {
    await this.admin.registry.deregister({ namespace: this.namespace, service, id });
  }

  instances(service = 'web'): Promise<readonly Instance[]> {
    return this.admin.registry.listInstances(this.namespace, service);
  }

  untilRegistered({ port }: Program): Promise<Instance> {
    return expectSoon(async () => {
      const instance = (await this.instances()).find((each) => each.port === port);
      assert.ok(instance, 'the instance is not registered');
      return instance;
    });
  }

  async consumers() {
    return (await this.admin.config.consumers(this.document)).consumers;
  }

  /** Waits until there are consumers, and all have confirmed their version. */
  untilConfirmed(): Promise<void> {
    return expectSoon(async () => {
      const all = await this.consumers();
      assert.ok(all.length > 0 && all.every(({ current }) => current), `not confirmed: ${JSON.stringify(all)}`);
    });
  }

  /** Checks the request counts that were reported since the last check. */
  async expectCounts(calls: number, errors: number, what: string, waitMs = 10_000): Promise<void> {
    const { counts } = this.member;
    // The confirmation of a version carries the counts, which would otherwise wait for up to 10 s.
    const flush = () => this.put(`at ${performance.now()}`).then(() => this.untilConfirmed());
    const endMs = performance.now() + waitMs;
    await flush();
    while (counts.calls < calls && performance.now() < endMs) await pause(1_000).then(flush);
    await flush();
    const message = `${what}: ${counts.calls} calls and ${counts.errors} errors, expected ${calls} and ${errors}`;
    // A library drops the counts of a report that times out, and those of requests while its watch reconnects.
    if (counts.calls < calls) throw new TimingError(message);
    assert.deepEqual(counts, { calls, errors }, message);
    Object.assign(counts, { calls: 0, errors: 0 });
  }

  /** Returns the path of a file in the programs' working directory. */
  path(file: string): string {
    return path.join(this.setup.directory, file);
  }

  write(file: string, content: string | Buffer): Promise<void> {
    return replaceFile(this.path(file), content);
  }

  /** Returns a launcher that gives a program its own Linux namespace. */
  unshare(kind: '--net' | '--mount', ...command: string[]): string[] {
    const words = ['--map-root-user', kind, ...command];
    if (spawnSync('unshare', [...words, 'true']).status !== 0) throw new Unsupported(`needs unshare ${kind}`);
    return ['unshare', ...words];
  }

  defer(cleanup: () => unknown): void {
    this.cleanups.push(cleanup);
  }

  logs(): string {
    return this.programs.map(({ log }, at) => `--- program ${at + 1}\n${log().slice(-1_200)}`).join('\n');
  }

  async close(): Promise<void> {
    await Promise.all(this.programs.map((program) => program.end('SIGKILL')));
    for (const cleanup of this.cleanups) await cleanup();
  }

  private async spawn(
    env: NodeJS.ProcessEnv,
    via: StartOptions['via'] = [this.member],
    launch = this.setup.launch,
    launcher: readonly string[] = [],
  ): Promise<Program> {
    const program = new Program([...launcher, ...launch.command], this.setup.directory, {
      QUORATE_ENDPOINTS: via.map(({ endpoint }) => endpoint).join(),
      PORT: String(await this.fixtures.freePort()),
      CALLER: this.setup.caller,
      ...launch.env,
      ...env,
    });
    this.programs.push(program);
    return program;
  }
}
