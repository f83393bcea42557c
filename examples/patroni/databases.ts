/** Two PostgreSQL servers on loopback, each managed by Patroni. */
import { type ChildProcess, execFile, spawnSync } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { chown, copyFile } from 'node:fs/promises';
import path from 'node:path';
import { promisify } from 'node:util';
import { freePorts, until } from 'quorate/testing';
import type { Store } from '../../test/protocols/etcd/store.js';
import { Programs } from '../../test/support/programs.js';
import type { Application } from '../on-cluster.js';

export interface Server {
  readonly name: string;
  /** The host:port of PostgreSQL. `api` is that of Patroni's REST API. */
  readonly address: string;
  readonly api: string;
  readonly data: string;
  readonly patroni: ChildProcess;
}

/** The status that Patroni reports for its server. */
interface Report {
  readonly role: string;
  readonly replication_state?: string;
  /** Increases with each new primary. */
  readonly timeline?: number;
  readonly dcs_last_seen: number;
}

/** PostgreSQL does not run as root. */
const nobody = process.getuid?.() === 0 ? { uid: 65_534, gid: 65_534 } : undefined;
const timeoutMs = 120_000;

export class Databases implements Application {
  /** The first server starts as the primary. */
  readonly servers: Server[] = [];
  private readonly programs = new Programs();
  private readonly password = randomUUID();
  private bin = '';

  /** A connection URL that selects whichever server accepts writes. */
  get url(): string {
    return `${this.urlOf(...this.servers)}?target_session_attrs=read-write`;
  }

  urlOf(...servers: readonly Server[]): string {
    return `postgresql://admin:${this.password}@${servers.map(({ address }) => address).join(',')}/postgres`;
  }

  async start(store: Store, directory: string): Promise<void> {
    this.bin = outputOf('pg_config', '--bindir');
    console.log(`starting ${outputOf('patroni', '--version')} with ${outputOf(`${this.bin}/postgres`, '--version')}`);
    await copyFile(new URL('patroni.yml', import.meta.url), path.join(directory, 'patroni.yml'));
    if (nobody) await chown(directory, nobody.uid, nobody.gid);
    await this.until(await this.add('pg-1', store, directory), 'is the primary', ({ role }) => role === 'primary');
    const replica = await this.add('pg-2', store, directory);
    await this.until(replica, 'is replicating', (report) => report.replication_state === 'streaming');
  }

  async stop(): Promise<void> {
    for (const server of this.servers) this.crash(server);
    await this.programs.endAll();
  }

  /** Kills Patroni and PostgreSQL abruptly, so that Patroni cannot release its lease. */
  crash({ patroni, data }: Server): void {
    patroni.kill('SIGKILL');
    spawnSync(`${this.bin}/pg_ctl`, ['stop', '--mode=immediate', '--pgdata', data], { ...nobody });
  }

  async query(sql: string, url = this.url): Promise<string> {
    return (await promisify(execFile)(`${this.bin}/psql`, ['-XAt', '-c', sql, url])).stdout.trim();
  }

  until({ name, api, patroni }: Server, what: string, holds: (report: Report) => boolean): Promise<Report> {
    const look = async () => {
      if (patroni.exitCode !== null) throw new Error(`${name} has exited:\n${this.programs.output.slice(-2_000)}`);
      const response = await fetch(`http://${api}/patroni`).catch(() => undefined);
      const report = (await response?.json()) as Report | undefined;
      return report && holds(report) && report;
    };
    return until(`${name} ${what}`, look, timeoutMs, 200);
  }

  private async add(name: string, { endpoints }: Store, directory: string): Promise<Server> {
    const [address = '', api = ''] = (await freePorts(2)).map((port) => `127.0.0.1:${port}`);
    const data = path.join(directory, name);
    const env = {
      PATH: process.env.PATH,
      HOME: directory,
      // This is the only setting that refers to the store.
      PATRONI_ETCD3_HOSTS: endpoints.join(','),
      PATRONI_NAME: name,
      PATRONI_RESTAPI_LISTEN: api,
      PATRONI_RESTAPI_CONNECT_ADDRESS: api,
      PATRONI_RESTAPI_USERNAME: 'admin',
      PATRONI_RESTAPI_PASSWORD: this.password,
      PATRONI_POSTGRESQL_LISTEN: address,
      PATRONI_POSTGRESQL_CONNECT_ADDRESS: address,
      PATRONI_POSTGRESQL_DATA_DIR: data,
      PATRONI_POSTGRESQL_BIN_DIR: this.bin,
      PATRONI_POSTGRESQL_PGPASS: `${data}.pgpass`,
      PATRONI_SUPERUSER_USERNAME: 'admin',
      PATRONI_SUPERUSER_PASSWORD: this.password,
      PATRONI_REPLICATION_USERNAME: 'replicator',
      PATRONI_REPLICATION_PASSWORD: this.password,
    };
    const patroni = this.programs.start('patroni', ['patroni.yml'], { ...nobody, cwd: directory, env });
    const server = { name, address, api, data, patroni };
    this.servers.push(server);
    return server;
  }
}

function outputOf(program: string, flag: string): string {
  const { status, stdout } = spawnSync(program, [flag], { ...nobody, encoding: 'utf8' });
  if (status !== 0) throw new Error(`${program} is not installed, or does not run: see examples/patroni/README.md`);
  return stdout.trim();
}
