/** A three-member cluster behind a single Consul port, and the external tools that use it. */

import { existsSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { connect, type QuorateClient } from '../../../../src/client/index.js';
import { TestCluster, type TestClusterOptions } from '../../../support/cluster.js';
import { freePort } from '../../../support/ports.js';
import { Programs } from '../../../support/programs.js';
import { until } from '../../../support/until.js';
import { folder } from './install.mjs';

const password = 'a password for the tests';

export interface Service {
  readonly name: string;
  readonly id: string;
  readonly port: number;
  readonly tags?: readonly string[];
}

export class ToolFixture {
  readonly programs = new Programs();
  /** Set once authentication is enabled. */
  private admin: { readonly token: string; readonly client: QuorateClient } | undefined;

  private constructor(
    readonly cluster: TestCluster,
    /** host:port for Consul's clients. */
    readonly address: string,
  ) {}

  /** @param settings more fields of the `consul` section */
  static async start(settings = '', options: TestClusterOptions = {}): Promise<ToolFixture> {
    const address = `127.0.0.1:${await freePort()}`;
    const stage = new ToolFixture(
      await TestCluster.start({
        ...options,
        settings: `consul: { address: "${address}", ${settings} }\n${options.settings ?? ''}`,
      }),
      address,
    );
    await stage.answers();
    return stage;
  }

  /** Enables authentication. The fixture's own requests then use an administrator's token. */
  async enableAuthentication(): Promise<void> {
    const { auth } = this.cluster.client();
    await auth.enable('root', password);
    const { session: token } = await auth.login('root', password);
    this.admin = { token, client: connect({ endpoints: this.cluster.endpoints, token }) };
  }

  /** Creates a user with these grants and returns a token for it. */
  async tokenWith(user: string, grants: readonly string[]): Promise<string> {
    const { auth } = this.client;
    await auth.addRole(user, grants);
    await auth.addUser(user, { roles: [user] });
    return (await auth.createToken(user, { user })).secret;
  }

  get client(): QuorateClient {
    return this.admin?.client ?? this.cluster.client();
  }

  /** Calls the Consul API independently of the tool under test. A string body is sent unchanged. */
  async call(method: string, what: string, body?: unknown): Promise<string> {
    const sent = typeof body === 'string' ? body : JSON.stringify(body);
    const response = await fetch(`http://${this.address}/v1/${what}`, {
      method,
      headers: this.admin ? { 'x-consul-token': this.admin.token } : {},
      ...(sent !== undefined && { body: sent }),
    });
    const text = await response.text();
    if (!response.ok) throw new Error(`${method} ${what}: ${response.status} ${text}`);
    return text;
  }

  /** Registers an initially passing service on 127.0.0.1. `report()` changes its health. */
  async register({ name, id, port, tags = [] }: Service): Promise<void> {
    const check = { CheckID: `service:${id}`, TTL: '10m', Status: 'passing' };
    await this.call('PUT', 'agent/service/register', {
      ...{ Name: name, ID: id, Address: '127.0.0.1', Port: port, Tags: tags, Check: check },
    });
  }

  async report(id: string, state: 'pass' | 'warn' | 'fail'): Promise<void> {
    await this.call('PUT', `agent/check/${state}/service:${id}`);
  }

  /** Makes the member on the Consul port the leader, then kills it. */
  async loseLeader(): Promise<void> {
    const name = await this.answers();
    await this.client.cluster.transferLeadership(name);
    await this.cluster.kill(name);
    await until('another member leads', async () => {
      await this.answers();
      return JSON.parse(await this.call('GET', 'status/leader')) !== this.cluster.member(name).peer;
    });
  }

  /** Waits until a member responds on the Consul port and has a leader. Returns the member's name. */
  private answers(): Promise<string> {
    return until('a member responds on the Consul port', async () => {
      try {
        if (JSON.parse(await this.call('GET', 'status/leader')) === '') return undefined;
        const self = JSON.parse(await this.call('GET', 'agent/self')) as { Stats: { quorate: { member: string } } };
        return self.Stats.quorate.member;
      } catch {
        return undefined;
      }
    });
  }

  /** A directory for the tools' files, removed with the cluster. */
  get directory(): string {
    return this.cluster.directory;
  }

  /** Writes a file into the directory and returns its path. */
  async write(name: string, text: string): Promise<string> {
    const file = path.join(this.directory, name);
    await writeFile(file, text);
    return file;
  }

  async stop(): Promise<void> {
    try {
      await this.programs.endAll();
    } finally {
      await this.admin?.client.close();
      await this.cluster.stop();
    }
  }
}

/** Returns the path of a tool installed by install.mjs. The system's version may be outdated or lack a feature. */
export function tool(name: string): string {
  return path.join(folder, 'bin', name);
}

/** Returns whether a tool is missing, and if so prints how to install it. */
export function isMissing(name: string): boolean {
  const missing = !existsSync(tool(name));
  if (missing)
    console.warn(`NOT TRIED WITH ${name}: install it with node test/protocols/consul/tools/install.mjs ${name}`);
  return missing;
}
