/** Tests Patroni, which elects the PostgreSQL primary with a Consul lock. */
import type { ChildProcess } from 'node:child_process';
import { existsSync, readdirSync } from 'node:fs';
import { chmod, chown, mkdir, readFile } from 'node:fs/promises';
import path from 'node:path';
import { afterAll, afterEach, beforeAll, describe, expect, test } from 'vitest';
import { freePort } from '../../../support/ports.js';
import { until } from '../../../support/until.js';
import { isMissing, ToolFixture, tool } from './fixture.js';

/** Debian's directory of PostgreSQL versions. The newest one is used. */
const releases = '/usr/lib/postgresql';
const release = existsSync(releases)
  ? readdirSync(releases)
      .sort((a, b) => Number(a) - Number(b))
      .at(-1)
  : undefined;
if (release === undefined) console.warn('NOT TRIED WITH patroni: there is no PostgreSQL (Debian: postgresql)');

/** PostgreSQL refuses to run as root. */
const nobody = process.getuid?.() === 0 ? { uid: 65_534, gid: 65_534 } : {};
/** Patroni's minimum TTL. The leader lock expires this long after its last renewal. */
const ttlSeconds = 20;

interface Server {
  readonly name: string;
  readonly folder: string;
  /** The address of Patroni's REST API. */
  readonly entry: string;
  readonly settings: string;
}

/** The server status that Patroni reports. */
interface Report {
  readonly role: string;
  readonly replication_state?: string;
  /** Increases with each new primary. */
  readonly timeline?: number;
  readonly dcs_last_seen: number;
}

describe.skipIf(release === undefined || isMissing('patroni'))('Patroni', () => {
  let stage: ToolFixture;
  const running = new Map<Server, ChildProcess>();

  beforeAll(async () => {
    stage = await ToolFixture.start();
    await chmod(stage.directory, 0o711);
  });
  afterEach((context) => stage.programs.report(context));
  afterAll(async () => {
    await stage?.programs.endAll();
    for (const server of running.keys()) await killDatabase(server);
    await stage?.stop();
  });

  const prepare = async (name: string): Promise<Server> => {
    const folder = path.join(stage.directory, name);
    await mkdir(folder);
    if (nobody.uid !== undefined) await chown(folder, nobody.uid, nobody.gid);
    const apiAddress = `127.0.0.1:${await freePort()}`;
    const database = `127.0.0.1:${await freePort()}`;
    // JSON is valid YAML.
    const settings = {
      ...{ scope: 'shop', name, restapi: { listen: apiAddress, connect_address: apiAddress } },
      consul: { host: stage.address, register_service: true, service_check_interval: '1s' },
      bootstrap: {
        dcs: { ttl: ttlSeconds, loop_wait: 2, retry_timeout: 9 },
        initdb: ['no-sync', { encoding: 'UTF8' }],
      },
      postgresql: {
        ...{ listen: database, connect_address: database },
        ...{ data_dir: `${folder}/data`, bin_dir: `${releases}/${release}/bin`, pgpass: `${folder}/pgpass` },
        authentication: { superuser: { username: 'admin' }, replication: { username: 'copier' } },
        parameters: { unix_socket_directories: folder, fsync: false },
      },
    };
    return { name, folder, entry: apiAddress, settings: await stage.write(`${name}.yml`, JSON.stringify(settings)) };
  };

  const start = (server: Server): void => {
    const options = { ...nobody, cwd: server.folder, env: { ...process.env, HOME: server.folder } };
    running.set(server, stage.programs.start(tool('patroni'), [server.settings], options));
  };

  /** Stops a PostgreSQL server whose Patroni process is gone. */
  const killDatabase = async ({ folder }: Server): Promise<void> => {
    const [pid] = (await readFile(`${folder}/data/postmaster.pid`, 'utf8').catch(() => '')).split('\n');
    try {
      if (pid) process.kill(Number(pid), 'SIGQUIT');
    } catch {
      // The process has already exited.
    }
  };

  const reportOf = async ({ entry }: Server): Promise<Report | undefined> => {
    const response = await fetch(`http://${entry}/patroni`).catch(() => undefined);
    return response && ((await response.json()) as Report);
  };

  /** Waits until a server accepts writes, holds the lock, and is registered with the primary tag. */
  const untilPrimary = (server: Server): Promise<unknown> =>
    until(
      `${server.name} is the primary`,
      async () => {
        const response = await fetch(`http://${server.entry}/primary`).catch(() => undefined);
        if (!response?.ok || (await stage.call('GET', 'kv/service/shop/leader?raw')) !== server.name) return false;
        const found = JSON.parse(await stage.call('GET', 'health/service/shop?passing&tag=primary')) as {
          readonly Service: { readonly ID: string };
        }[];
        return found.length === 1 && found[0]?.Service.ID === `shop/${server.name}`;
      },
      120_000,
      100,
    );

  const follows = (server: Server): Promise<unknown> =>
    until(
      `${server.name} replicates from the primary`,
      async () => {
        const report = await reportOf(server);
        return report?.role === 'replica' && report.replication_state === 'streaming';
      },
      120_000,
      100,
    );

  test("keeps its primary when the store's leader fails, and fails over if the primary stops or dies", async () => {
    const [first, second] = [await prepare('pg-1'), await prepare('pg-2')];
    start(first);
    await untilPrimary(first);
    start(second);
    await follows(second);

    await stage.loseLeader();
    const lostAt = Date.now() / 1000;
    await until(
      'the primary has held its lock for longer than the TTL',
      async () => ((await reportOf(first))?.dcs_last_seen ?? 0) > lostAt + ttlSeconds,
      60_000,
      100,
    );
    await untilPrimary(first);
    expect((await reportOf(first))?.timeline).toBe(1);

    const ending = running.get(first);
    if (ending) await stage.programs.end(ending);
    await untilPrimary(second);

    start(first);
    await follows(first);
    running.get(second)?.kill('SIGKILL');
    await killDatabase(second);
    await untilPrimary(first);
  }, 600_000);
});
