/** Runs deploy/compose with Docker Compose, against a Podman service that the test starts on a private socket. */
import { existsSync } from 'node:fs';
import { afterAll, afterEach, beforeAll, describe, expect, test } from 'vitest';
import { connect } from '../../src/client/index.js';
import { Programs } from '../support/programs.js';
import { missingTool } from '../support/tool.js';
import { until } from '../support/until.js';
import { Desk } from './desk.js';
import { underLoad } from './load.js';
import { podmanEnvironment } from './podman.js';
import { page } from './site.js';

const missing = missingTool('docker-compose', 'docker-compose');
if (missing) console.warn(missing);

describe.skipIf(missing)('with Docker Compose', () => {
  const programs = new Programs();
  let desk: Desk;
  let isOpen = true;
  let healthChecks: Promise<void> | undefined;

  const type = (commands: string) =>
    desk.type(`docker() { shift; DOCKER_HOST=unix://$PWD/podman.sock docker-compose "$@"; }\n${commands}`);
  const compose = (line: string) => type(`docker compose --file deploy/compose/compose.yaml ${line}`);

  /** Podman schedules health checks with systemd timers, and the test host may have no systemd. */
  async function runHealthChecks(): Promise<void> {
    while (isOpen)
      await desk.type(
        'for name in $(podman ps --quiet --filter name=quorate-n); do podman healthcheck run $name || true; done; sleep 2',
      );
  }

  beforeAll(async () => {
    desk = new Desk();
    await desk.type('ip link set lo up');
    programs.start('podman', ['system', 'service', '--time=0', `unix://${desk.file('podman.sock')}`], {
      env: { ...process.env, ...podmanEnvironment },
    });
    await until('Podman listens', () => existsSync(desk.file('podman.sock')));
    healthChecks = runHealthChecks();
  });
  afterEach(async ({ task }) => {
    if (task.result?.state === 'fail') console.error(await compose('logs --no-color --tail 20 2>&1').catch(String));
  });
  afterAll(async () => {
    isOpen = false;
    await healthChecks;
    await compose('down --volumes').finally(() => programs.endAll());
    desk.remove();
  });

  test('three members become healthy', async () => {
    expect(await type(page.blocks('sh', 'Docker Compose').join(''))).toContain('leader');
  });

  test('a client on the host survives the restart of each member', async () => {
    const client = connect({ endpoints: '127.0.0.1:7101,127.0.0.1:7102,127.0.0.1:7103' });
    await underLoad(client, async (flowing) => {
      for (const name of ['n1', 'n2', 'n3']) {
        await compose(`stop ${name}`);
        await flowing();
        // With Podman 4.3, a plain "up" also recreates the running members.
        await compose('up --wait --no-recreate');
      }
    }).finally(() => client.close());
  });

  test('the data survives "down"', async () => {
    await compose('exec n1 quorate config put prod/greeting hello');
    await compose('down');
    expect(await compose('ps --all --quiet')).toBe('');
    await compose('up --wait');
    expect(await compose('exec n3 quorate config get prod/greeting')).toContain('hello');
  });
});
