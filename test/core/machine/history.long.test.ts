import { describe, expect, it } from 'vitest';
import { limits } from '../../../src/base/limits.js';
import { seededRandom } from '../../../src/base/random.js';
import type { ConfigPurgeCommand } from '../../../src/core/machine/commands/config-purge.js';
import { replaySince } from '../../../src/core/machine/replay-levels.js';
import type { StateMachine } from '../../../src/core/machine/state-machine.js';
import { at, compact, publish, rollback, text } from './builders.js';
import { begin, changes, move, ReleaseDriver } from './release-builders.js';

const { keptVersions } = limits;

class HistoryDriver extends ReleaseDriver {
  put(texts: Parameters<typeof changes>[0]): readonly number[] {
    return this.ok(publish(changes(texts)), 'configPublish').versions;
  }

  abort(count: number): void {
    for (let i = 0; i < count; i++) this.ok(move(this.begin({ a: `bad ${i}` }), 'BACK'), 'configPublish');
  }

  purge(...keys: string[]): readonly number[] {
    return this.ok(this.purgeCommand(...keys), 'configPublish').versions;
  }

  purgeCommand(...keys: string[]): ConfigPurgeCommand {
    const documents = keys.map((key) => ({ key, version: this.machine.documents.lastVersion('prod', key) }));
    return { kind: 'configPurge', namespace: 'prod', documents };
  }

  compact(): void {
    this.run(compact(0));
    while (this.machine.compacting) this.advance(1);
  }
}

const versionsOf = (machine: StateMachine, key = 'a') =>
  machine.configHistory('prod', key, 0, 1_000).map(({ version }) => version);

describe('aborted versions', () => {
  it('never evict stable versions, and are limited in number', () => {
    const driver = new HistoryDriver();
    driver.put({ a: 'good' });
    driver.abort(2 * keptVersions);
    driver.put({ a: 'newer' });
    driver.compact();
    for (const machine of [driver.machine, driver.rebuilt()]) {
      expect(versionsOf(machine)).toHaveLength(keptVersions + 2);
      expect(versionsOf(machine).slice(-2)).toEqual([keptVersions + 2, 1]);
      expect(machine.releases.idsBefore('prod', machine.revision, 1_000)).toHaveLength(keptVersions);
    }
    driver.ok(rollback('prod/a', 1), 'configPublish');
    expect(text(driver.machine.config('prod', 'a')?.value ?? Buffer.of())).toBe('good');
  });

  it('evict no stable version from a full history, and are pruned once older than all stable versions', () => {
    const driver = new HistoryDriver();
    for (let i = 0; i < keptVersions; i++) driver.put({ a: `${i}` });
    driver.abort(3);
    expect(versionsOf(driver.machine).at(-1)).toBe(1);
    driver.ok(move(driver.begin({ a: 'promoted' }), 'FINISH'), 'configPublish');
    expect(versionsOf(driver.machine).at(-1)).toBe(2);
    for (let i = 1; i < keptVersions; i++) driver.put({ a: `${i}` });
    expect(versionsOf(driver.machine)).toHaveLength(keptVersions);
    expect(driver.machine.releases.idsOf('prod', 'a')).toHaveLength(1);
  });

  it('count as stable versions below the required feature level', () => {
    const driver = Object.assign(new HistoryDriver(), { level: replaySince.stableHistory - 1 });
    driver.put({ a: 'good' });
    driver.abort(keptVersions);
    driver.put({ a: 'newer' });
    expect(driver.rejected(rollback('prod/a', 1)).reason).toBe('VERSION_NOT_FOUND');
    expect(driver.rejected(driver.purgeCommand('a')).reason).toBe('LEVEL_NOT_KNOWN');
  });
});

describe('a purge', () => {
  it('leaves one record per namespace and never reuses a version number', () => {
    const driver = new HistoryDriver();
    driver.put({ a: '1', b: '1' });
    driver.abort(1);
    driver.put({ a: null, b: null });
    expect(driver.purge('a', 'b')).toEqual([3, 2]);
    driver.compact();
    expect(driver.machine.status().keys).toBe(1);
    expect(driver.rebuilt().documents.nextVersion('prod', 'a')).toBe(4);
    expect(driver.put({ a: 'again' })).toEqual([4]);
  });

  it('skips documents that exist, changed concurrently, or are in a release or proposal', () => {
    const driver = new HistoryDriver();
    driver.put({ live: '1', changed: '1', released: '1', proposed: '1' });
    driver.put({ changed: null, released: null, proposed: null });
    driver.begin({ released: '2' });
    const terms = { atMs: 5, untilMs: 0, approvals: 0, override: '' };
    driver.run({ ...publish(changes({ proposed: '2' })), kind: 'propose', terms, replaces: 0 });
    const command = driver.purgeCommand('live', 'changed', 'released', 'proposed', 'unknown');
    driver.put({ changed: '2' });
    driver.put({ changed: null });
    const { revision } = driver.machine;
    expect(driver.ok(command, 'configPublish').versions).toEqual([0, 0, 0, 0, 0]);
    expect(driver.machine.revision).toBe(revision);
  });

  it.each([1, 2, 3, 4, 5])('keeps old revisions readable (seed %i)', (seed) => {
    const random = seededRandom(seed);
    const driver = new HistoryDriver();
    const keys = ['a', 'a/0000000002', 'b'];
    const pick = () => keys[Math.floor(random() * keys.length)] ?? '';
    const readAt = (revision: number) => keys.map((key) => driver.machine.config('prod', key, at(revision))?.version);
    const seen = new Map<number, ReturnType<typeof readAt>>();
    const highest = new Map<string, number>();
    for (let step = 0; step < 200; step++) {
      const [key, dice] = [pick(), random()];
      const before = driver.machine.documents.lastVersion('prod', key);
      const [release] = driver.machine.releases.open();
      if (dice < 0.45) driver.run(publish(changes({ [key]: dice < 0.2 ? 'x' : null })));
      else if (dice < 0.7 && release) driver.run(move(release.id, dice < 0.6 ? 'BACK' : 'FINISH'));
      else if (dice < 0.7) driver.run(begin({ [key]: 'y', [pick()]: 'z' }));
      else if (dice < 0.95) driver.purge(key);
      else driver.compact();
      const after = driver.machine.documents.lastVersion('prod', key);
      if (after > before) expect(after).toBeGreaterThan(highest.get(key) ?? 0);
      highest.set(key, Math.max(after, highest.get(key) ?? 0));
      seen.set(driver.machine.revision, readAt(0));
      for (const [revision, versions] of seen)
        if (revision >= driver.machine.compactedRevision) expect(readAt(revision)).toEqual(versions);
    }
  });
});
