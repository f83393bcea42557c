/** Runs cells of the contract concurrently. They mostly wait, so only the starts of programs are tightly limited. */
import { mkdirSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import path from 'node:path';
import { memoized } from '../../../src/base/async/concurrently.js';
import { errorMessage } from '../../../src/base/thrown.js';
import { removeDirectory, temporaryDirectory } from '../../../src/testing/cleanup.js';
import { reportRepeat } from '../../support/repeats.js';
import { measureWaits, withWaits } from '../../support/starvation.js';
import { buildGrpcServer } from '../grpc/servers.js';
import type { Launch } from '../languages.js';
import { TimingError } from './expectations.js';
import { Fixtures } from './fixtures.js';
import { checkout, type LibraryName, libraries, type Sources } from './libraries.js';
import { Stage, Unsupported } from './stage.js';
import type { Cell } from './table.js';

const maxCells = 40;
const defaultAttempts = 4;
/** The libraries' request timeout. */
const maxStallMs = 3_000;
const attemptMs = 180_000;

export interface Outcome {
  readonly state: 'passed' | 'failed' | 'skipped';
  /** Why it did not pass. */
  readonly message: string;
  readonly tookMs: number;
}

export interface RunnerOptions {
  readonly sources?: Sources | undefined;
  /** The `quorate` command that runs the members. */
  readonly members?: string | undefined;
  /** How often a cell may run while it fails with a `TimingError`. */
  readonly attempts?: number | undefined;
}

/** Returns a function that runs at most `limit` jobs at a time, in order. */
function limitTo(limit: number) {
  const waiting: (() => void)[] = [];
  let admitted = 0;
  return async <T>(job: () => Promise<T>): Promise<T> => {
    if (++admitted > limit) await new Promise<void>((resolve) => waiting.push(resolve));
    return job().finally(() => {
      admitted--;
      waiting.shift()?.();
    });
  };
}

export class Runner {
  private readonly directory = temporaryDirectory();
  private readonly fixtures: Fixtures;
  private readonly admit = limitTo(maxCells);
  private readonly throttle = limitTo(availableParallelism());
  private stages = 0;

  readonly build = memoized((name: LibraryName) =>
    libraries[name].build(this.options.sources ?? checkout, this.subdirectory(name)),
  );

  private readonly buildGrpc = memoized((name: LibraryName) =>
    buildGrpcServer(name, this.options.sources ?? checkout, this.subdirectory(`${name}-grpc`)),
  );

  constructor(private readonly options: RunnerOptions = {}) {
    this.fixtures = new Fixtures(options.members);
  }

  /** Builds the programs, and then starts the cells. No outcome rejects. */
  async start(cells: readonly Cell[]): Promise<Map<Cell, Promise<Outcome>>> {
    await Promise.allSettled([this.fixtures.main(), ...cells.map((cell) => this.programOf(cell))]);
    return new Map(cells.map((cell) => [cell, this.run(cell)]));
  }

  async close(): Promise<void> {
    await this.fixtures.close();
    await removeDirectory(this.directory);
  }

  /** A repeat joins the end of the queue, by when the host is less busy. */
  private async run(cell: Cell): Promise<Outcome> {
    let [message, startedMs] = ['', 0];
    const outcome = (state: Outcome['state']) => ({ state, message, tookMs: performance.now() - startedMs });
    for (let attempt = 1; ; attempt++) {
      try {
        await this.admit(() => {
          startedMs = performance.now();
          return this.attempt(cell);
        });
        return outcome('passed');
      } catch (error) {
        message = errorMessage(error);
        if (error instanceof Unsupported) return outcome('skipped');
        if (!(error instanceof TimingError) || attempt >= (this.options.attempts ?? defaultAttempts))
          return outcome('failed');
        reportRepeat(cell.title, message);
      }
    }
  }

  private programOf({ scenario, library }: Cell): Promise<Launch> {
    return scenario.each === 'grpcServers' ? this.buildGrpc(library) : this.build(library);
  }

  private async attempt(cell: Cell): Promise<void> {
    const { scenario, library, variant } = cell;
    const { fixtures, throttle } = this;
    const [launch, directory] = [await this.programOf(cell), this.subdirectory(`stage-${++this.stages}`)];
    const choose = (kind: 'servers' | 'callers') => (scenario.each === kind ? variant : libraries[library][kind][0]);
    const [server, caller] = [scenario.each === 'grpcServers' ? variant : choose('servers'), choose('callers')];
    const stage = await Stage.create({ library, server, caller, launch, fixtures, directory, throttle });
    const waits = measureWaits();
    let timer: NodeJS.Timeout | undefined;
    const deadline = new Promise<never>((_, reject) => {
      timer = setTimeout(() => reject(new Error(`the scenario has not ended after ${attemptMs} ms`)), attemptMs);
    });
    try {
      await Promise.race([scenario.run(stage), deadline]);
    } catch (cause) {
      const measured = waits();
      const stallMs = Math.round(measured.stallMs);
      const note = stallMs > maxStallMs ? [`the host stalled for ${stallMs} ms`] : [];
      const places = (cause instanceof Error && cause.stack?.match(/scenarios\/\w+\.ts:\d+/g)) || [];
      const message = withWaits([...note, errorMessage(cause), ...places, stage.logs()].join('\n'), measured);
      if (cause instanceof Unsupported) throw cause;
      throw cause instanceof TimingError || stallMs > maxStallMs ? new TimingError(message) : new Error(message);
    } finally {
      clearTimeout(timer);
      await stage.close();
    }
  }

  private subdirectory(name: string): string {
    const directory = path.join(this.directory, name);
    mkdirSync(directory);
    return directory;
  }
}
