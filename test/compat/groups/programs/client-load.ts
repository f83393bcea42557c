/** Runs a light load with one version of the client in a separate process, and checks its results. */

import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { untilSucceeds } from '../../../support/until.js';
import { type Checks, expectEqual } from '../../checks.js';
import { collect, hasEnded, launch } from '../../processes.js';
import { type Raw, valueAt } from '../../raw.js';
import type { Version, Versions } from '../../versions.js';

/** With fewer writes than this, the load is too small to prove anything. */
const minPuts = 20;

/** The result that programs/load.mjs prints when it ends. */
interface Result {
  readonly puts: number;
  readonly slowestMs: number;
  readonly errors: readonly string[];
  readonly gaps: readonly string[];
  readonly resyncs: number;
  /** Last acknowledged value and version of each document. */
  readonly acknowledged: Readonly<Record<string, string>>;
  readonly versions: Readonly<Record<string, number>>;
  readonly bulk: Readonly<Record<string, string>>;
  /** How often the load's instance is listed at the end. */
  readonly listed: number;
  readonly vanished: number;
  readonly lease: string;
  readonly states: readonly string[];
}

export class ClientLoad {
  private constructor(
    private readonly child: ChildProcess,
    private readonly output: () => string,
    private readonly errors: () => string,
  ) {}

  static async start(versions: Versions, version: Version, endpoints: string): Promise<ClientLoad> {
    const command = [process.execPath, 'programs/load.mjs', endpoints, `by-${version}`, String(minPuts)];
    const child = launch(command, { cwd: versions[version].directory });
    const load = new ClientLoad(child, collect(child.stdout), collect(child.stderr));
    await untilSucceeds('the load has started', () => hasEnded(child) || load.output().includes('begun'));
    return load;
  }

  /** Stops the load and returns its result. Throws with the load's error output if it failed. */
  async end(): Promise<Result> {
    const closed = hasEnded(this.child) ? undefined : once(this.child, 'close');
    this.child.stdin?.end();
    await closed;
    if (this.child.exitCode !== 0) throw new Error(`the load process failed: ${this.errors().slice(-300)}`);
    return JSON.parse(this.output().trim().split('\n').at(-1) ?? '');
  }
}

export async function expectUnharmed(checks: Checks, who: string, result: Result, raw: Raw): Promise<void> {
  checks.note(`${who}: ${result.puts} writes, the slowest took ${result.slowestMs} ms`);
  await checks.check(`${who}: requests kept succeeding`, () => {
    expectEqual(result.errors, [], 'the list of errors');
    expectEqual(result.puts > minPuts, true, `whether it wrote more than ${minPuts} times`);
  });
  await checks.check(`${who}: its watch got every version, once and in order`, () =>
    expectEqual([result.gaps, result.resyncs], [[], 0], 'gaps and resyncs'),
  );
  await checks.check(`${who}: its instance stayed registered`, () => {
    const { listed, vanished, lease, states } = result;
    const seen = [listed, vanished, lease, states.includes('lost')];
    expectEqual(seen, [1, 0, 'registered', false], 'listed, vanished, state, lost');
  });
  await checks.check(`${who}: no acknowledged write is lost`, async () => {
    for (const [key, value] of Object.entries(result.acknowledged)) {
      const { document } = await raw.callWithRetry<{ document: { value: Buffer; version: string } }>(
        'quorate.v1.ConfigService/Get',
        { namespace: 'roll', key },
      );
      expectEqual([document.value.toString(), Number(document.version)], [value, result.versions[key]], key);
    }
    for (const [key, value] of Object.entries(result.bulk)) expectEqual(await valueAt(raw, key), value, key);
  });
}
