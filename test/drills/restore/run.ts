/** Replaces the cluster under running clients, and checks that they and the cluster end up agreeing. */
import { rm } from 'node:fs/promises';
import path from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { assert } from '../../../src/base/assert.js';
import { Serial } from '../../../src/base/async/serial.js';
import { type Column, type Report, runDrill, type Verdict } from '../drill.js';
import type { Login } from '../program.js';
import { Site } from '../site.js';
import { type Consumer, consumers, type Running } from './consumers.js';

const settings = {
  apollo: { enabled: true },
  consul: { mounts: [{ prefix: 'config/', namespace: 'default' }] },
};
const grants = ['config read default/*', 'service register default/*', 'key read /*', 'node write host'];
/** Below Apollo's 60 s and Consul's 5 min, so that a poll that only times out does not pass. */
const convergeMs = 50_000;

const events = {
  /** The cluster goes back to mode 1, and nothing is written. */
  restore: (scene: Scene) => scene.restore(),
  /** The same backup under the same name, and a write that plain counters would number like the lost one. */
  'again, with a write': (scene: Scene) =>
    scene.whilePaused(async () => {
      await scene.restore();
      await scene.publish('3');
    }),
  're-created': (scene: Scene) =>
    scene.whilePaused(async () => {
      await scene.recreate();
      await scene.publish('4');
    }),
};

/** The events happen one after another, to the same processes. */
export function runRestoreDrill(): Promise<Report> {
  return Site.with({ members: 3, listeners: ['dns', 'nacos', 'xds'], settings }, async (site) => {
    const scene = new Scene(site);
    await scene.prepare();
    const turns = new Serial();
    const columns = Object.entries(events).map(
      ([name, happen]): Column<Consumer> => ({
        name,
        run: () =>
          turns.run(async () => {
            await happen(scene);
            return scene.verdicts((row) => !row.isControl && !row.gaps?.[name]);
          }),
      }),
    );
    return runDrill(consumers, columns);
  });
}

class Scene {
  private readonly running = new Map<Consumer, Running>();
  /** The mode that the cluster holds, by the drill's own record. */
  private mode = '';
  private restores = 0;

  constructor(private readonly site: Site) {}

  /** Takes a backup in mode 1, and then brings every client to mode 2. */
  async prepare(): Promise<void> {
    const login = await this.addUsers();
    await this.publish('1');
    for (const row of consumers) this.running.set(row, await row.start(this.site, login));
    await this.expectAgreement();
    await this.site.quorate('backup', 'save', 'backup.snapshot');
    await this.publish('2');
    for (const { owns } of this.running.values()) owns?.change('2');
    await this.site.until('the owners have changed', () =>
      [...this.running.values()].every(({ owns, mode }) => !owns || mode() === '2'),
    );
    await this.expectAgreement();
  }

  async publish(mode: string): Promise<void> {
    const { config, registry } = this.site.admin;
    await config.put('default/app/application.properties', `mode=${mode}`);
    await this.site.quorate('kv', 'put', '/mode', mode);
    const instance = { namespace: 'default', service: 'web', id: 'a', address: '127.0.0.1', port: Number(mode) };
    await registry.grant(instance, { ttlMs: 3_600_000 });
    this.mode = mode;
  }

  /** Restores each member separately, as on its own host. */
  async restore(): Promise<void> {
    await this.replaceCluster(async () => {
      const attempt = String(++this.restores);
      for (const { name } of this.site.cluster.members)
        await this.site.quorate('backup', 'restore', 'backup.snapshot', '--name', name, '--attempt', attempt);
    });
    this.mode = '1';
  }

  async recreate(): Promise<void> {
    await this.replaceCluster(async () => {});
    await Site.enableAuth(this.site.cluster);
    await this.addUsers();
  }

  async whilePaused(work: () => Promise<void>): Promise<void> {
    for (const { child } of this.running.values()) child.kill('SIGSTOP');
    await work().finally(() => {
      for (const { child } of this.running.values()) child.kill('SIGCONT');
    });
  }

  /** Waits until the rows that must agree do so, all at the same time, and then judges every row. */
  async verdicts(mustAgree: (row: Consumer) => boolean): Promise<ReadonlyMap<Consumer, Verdict>> {
    const startMs = performance.now();
    const agreedAfterMs = new Map<Consumer, number>();
    for (; ; await pause(250)) {
      const verdicts = new Map<Consumer, Verdict>();
      for (const [row, running] of this.running) {
        const violation = await this.disagreement(running);
        const afterMs = agreedAfterMs.get(row) ?? performance.now() - startMs;
        if (violation) agreedAfterMs.delete(row);
        else agreedAfterMs.set(row, afterMs);
        verdicts.set(row, { summary: violation ? 'stale' : `${Math.ceil(afterMs / 1_000)}s`, violation });
      }
      const isDone = [...verdicts].every(([row, { violation }]) => !violation || !mustAgree(row));
      if (isDone || performance.now() - startMs > convergeMs) return verdicts;
    }
  }

  private async disagreement({ child, mode, owns }: Running): Promise<string | undefined> {
    if (child.exitCode !== null) return `it has exited with code ${child.exitCode}`;
    const listed = owns && (await this.site.admin.registry.listInstances('default', owns.service));
    const inCluster = listed?.map(({ port }) => port).join() ?? this.mode;
    return mode() === inCluster ? undefined : `it has mode ${mode()}, and the cluster has "${inCluster}"`;
  }

  private async expectAgreement(): Promise<void> {
    for (const [{ name }, { violation }] of await this.verdicts(() => true))
      assert(violation === undefined, `${name}, before any event: ${violation}`);
  }

  private async addUsers(): Promise<Login> {
    await this.site.admin.auth.grant('dns', ['service read default/*']);
    return this.site.addUser('apps', grants);
  }

  private async replaceCluster(prepare: () => Promise<void>): Promise<void> {
    const { cluster } = this.site;
    for (const { name } of cluster.members) await cluster.kill(name);
    await rm(path.join(cluster.directory, 'data'), { recursive: true });
    await prepare();
    // An empty cluster elects no leader until all its members run.
    await Promise.all(cluster.members.map(({ name }) => cluster.restart(name)));
  }
}
