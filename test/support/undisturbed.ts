/** Checks that a cluster keeps working normally while a test sends it malformed input. */
import { expect } from 'vitest';
import type { QuorateClient } from '../../src/client/index.js';
import type { TestCluster } from './cluster.js';
import { until } from './until.js';

/** Returns the error lines and stack traces in a member's output. */
export function errorLines(output: string): string[] {
  return output.split('\n').filter((line) => /"level":"error"|"stack"|^error:|^\s+at /.test(line));
}

/** One client per member, by member name. */
export type Callers = ReadonlyMap<string, QuorateClient>;

export function callersOf(cluster: TestCluster): Callers {
  return new Map(cluster.members.map(({ name }) => [name, cluster.client(name)]));
}

/** Waits until all members are in the same term, and returns it. */
export function termOf(callers: Callers): Promise<number> {
  return until('all members are in the same term', async () => {
    const states = await Promise.all([...callers.values()].map((client) => client.cluster.status()));
    const terms = new Set(states.map(({ term }) => term));
    return terms.size === 1 ? states[0]?.term : undefined;
  });
}

/**
 * Asserts that every member serves reads and writes, that the term is still `term`, and that no member logged an error.
 */
export async function expectUndisturbed(cluster: TestCluster, callers: Callers, term: number): Promise<void> {
  for (const [name, client] of callers) {
    const { version } = await client.config.put(`undisturbed/${name}`, name);
    expect(await client.config.get(`undisturbed/${name}`)).toMatchObject({ version });
  }
  expect(await termOf(callers)).toBe(term);
  for (const { name } of cluster.members) expect(errorLines(cluster.output(name))).toEqual([]);
}

/** Background load: one client per member that continuously writes and reads, and a watch on those writes. */
export class BackgroundLoad {
  readonly failures: string[] = [];
  private running = true;
  private readonly written = new Map<string, number>();
  private readonly seen = new Map<string, number>();
  private readonly callers: Promise<void>[];
  private readonly abort = new AbortController();
  private readonly watching: Promise<void>;

  constructor(cluster: TestCluster, callers: Callers) {
    this.watching = this.watch(cluster.client());
    this.callers = [...callers].map(([member, client]) => this.call(client, `bystanders/${member}`));
  }

  /** Stops the load once the watch has seen the last writes. Returns a message for each failure. */
  async stop(): Promise<string[]> {
    this.running = false;
    await Promise.all(this.callers);
    await until('the watch has seen the last writes', () =>
      [...this.written].every(([name, version]) => this.seen.get(name) === version),
    );
    this.abort.abort();
    await this.watching;
    if (this.written.size === 0) this.failures.push('no write succeeded');
    return this.failures;
  }

  private async call(client: QuorateClient, name: string): Promise<void> {
    while (this.running) {
      try {
        const { version } = await client.config.put(name, name);
        this.written.set(name, version);
        const read = await client.config.get(name);
        if (read?.version !== version)
          this.failures.push(`a read of ${name} returned version ${read?.version}, expected ${version}`);
      } catch (error) {
        this.failures.push(String(error));
      }
    }
  }

  private async watch(client: QuorateClient): Promise<void> {
    const { signal } = this.abort;
    for await (const event of client.config.watch({ namespace: 'bystanders', signal })) {
      if (event.kind === 'progress') continue;
      for (const { name, version } of event.items) {
        const before = this.seen.get(name);
        const gap = before !== undefined && version !== before + 1;
        if (gap && (event.kind === 'snapshot' || !event.conflated))
          this.failures.push(`the watch saw ${name} in version ${version} after ${before}`);
        this.seen.set(name, version);
      }
    }
  }
}
