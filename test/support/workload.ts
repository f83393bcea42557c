/**
 * Concurrent writers whose final state shows whether every acknowledged write was applied exactly once. They increment
 * counters with if_version writes, so a lost or duplicated write changes the count, and they create unique documents
 * that must not already exist.
 */

import { setTimeout as delay } from 'node:timers/promises';
import { QuorateError } from '../../src/base/errors.js';
import type { QuorateClient } from '../../src/client/index.js';

/**
 * Pause between a writer's rounds. Four writers then send about a hundred requests per second, which leaves CPU time for
 * the members and other tests.
 */
const restMs = 40;

export class Workload {
  private running = true;
  private readonly callers: Promise<void>[] = [];
  private readonly increments = new Map<string, number>();
  /** Increments that failed without a definite outcome, and so may have been applied. */
  private readonly inDoubt = new Map<string, number>();
  private readonly appended = new Set<string>();
  private readonly ackedAt: number[] = [];
  readonly failures: string[] = [];

  /** Starts `callers` writers, distributed round-robin over the clients. */
  constructor(
    clients: readonly QuorateClient[],
    callers: number,
    /** Separates the documents of concurrent workloads. */
    private readonly name = 'load',
    private readonly timeoutMs = 10_000,
  ) {
    for (let i = 0; i < callers; i++) {
      const client = clients[i % clients.length] as QuorateClient;
      this.callers.push(i % 2 === 0 ? this.count(client, `${this.name}.counters/c${i % 10}`) : this.append(client, i));
    }
  }

  get acknowledged(): number {
    return this.ackedAt.length;
  }

  /** The names of the documents whose creation was acknowledged. */
  get created(): string[] {
    return [...this.appended];
  }

  private async count(client: QuorateClient, name: string): Promise<void> {
    for (; this.running; await delay(restMs)) {
      const before = await this.attempt(() => client.config.get(name, { timeoutMs: this.timeoutMs }));
      if (before === failed) continue;
      const value = String(Number(before?.text() ?? '0') + 1);
      const options = { ifVersion: before?.version ?? 0, timeoutMs: this.timeoutMs };
      const put = () =>
        client.config.put(name, value, options).catch((error) => {
          if (error.reason !== 'VERSION_MISMATCH') this.inDoubt.set(name, (this.inDoubt.get(name) ?? 0) + 1);
          throw error;
        });
      if ((await this.attempt(put, 'VERSION_MISMATCH')) === failed) continue;
      this.ackedAt.push(performance.now());
      this.increments.set(name, (this.increments.get(name) ?? 0) + 1);
    }
  }

  private async append(client: QuorateClient, caller: number): Promise<void> {
    for (let n = 0; this.running; n++, await delay(restMs)) {
      const name = `${this.name}.appended/${caller}-${n}`;
      const put = () => client.config.put(name, name, { ifVersion: 0, timeoutMs: this.timeoutMs });
      if ((await this.attempt(put)) === failed) continue;
      this.ackedAt.push(performance.now());
      this.appended.add(name);
    }
  }

  private async attempt<T>(call: () => Promise<T>, expected?: string): Promise<T | typeof failed> {
    try {
      return await call();
    } catch (error) {
      const reason = error instanceof QuorateError ? error.reason : String(error);
      if (reason !== expected) this.failures.push(`${reason}: ${String(error)}`);
      // The test has ended and closed its clients.
      if (reason === 'CANCELLED') this.running = false;
      return failed;
    }
  }

  /** Returns the longest gap between two acknowledgments after `since`, in milliseconds. */
  longestPause(since: number): number {
    let longest = 0;
    let last = since;
    for (const at of this.ackedAt) {
      if (at < since) continue;
      longest = Math.max(longest, at - last);
      last = at;
    }
    return longest;
  }

  /** Stops the writers and waits for their in-flight requests. */
  async stop(): Promise<void> {
    this.running = false;
    await Promise.all(this.callers);
  }

  /** Verifies the final state and returns a message for each violation. */
  async violations(client: QuorateClient): Promise<string[]> {
    const wrong: string[] = [];
    for (const [name, count] of this.increments) {
      const document = await client.config.get(name);
      const [value, version, inDoubt] = [document?.text(), document?.version ?? 0, this.inDoubt.get(name) ?? 0];
      if (value !== String(version) || version < count || version > count + inDoubt)
        wrong.push(`${name} is ${value} in version ${version} after ${count} increments, and ${inDoubt} in doubt`);
    }
    const found = new Map<string, number>();
    for await (const document of client.config.list(`${this.name}.appended`))
      found.set(`${document.namespace}/${document.key}`, document.version);
    for (const name of this.appended) {
      if (found.get(name) !== 1) wrong.push(`${name} was acknowledged and has version ${found.get(name)}`);
    }
    return wrong;
  }
}

const failed = Symbol('failed');
