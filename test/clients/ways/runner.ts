/** Runs rounds on one cluster. */
import { mkdirSync } from 'node:fs';
import path from 'node:path';
import { memoized } from '../../../src/base/async/concurrently.js';
import { removeDirectory, temporaryDirectory } from '../../../src/testing/cleanup.js';
import { type ProgramName, programs } from './programs.js';
import { type Cell, type EventName, type Outcome, Round } from './round.js';
import { Site } from './site.js';
import { type Way, ways } from './ways.js';

/** Returns what this host lacks for a cell, if anything. */
export function lackOf({ way, program }: Cell): string | undefined {
  return programs[program].isInstalled() ? (ways[way] as Way).lacks?.() : program;
}

export class WayRunner {
  private readonly directory = temporaryDirectory();

  private readonly build = memoized((program: ProgramName) => {
    const directory = path.join(this.directory, program);
    mkdirSync(directory);
    return programs[program].build(directory);
  });

  /** @param script the `quorate` command that runs the members */
  constructor(private readonly script?: string) {}

  async run(cells: readonly Cell[], event: EventName, strikesLeader = false): Promise<Outcome[]> {
    await Promise.all(cells.map(({ program }) => this.build(program)));
    const host = cells.some(({ way }) => way === 'IPv6') ? '[::1]' : '127.0.0.1';
    const site = await Site.start({ host, script: this.script });
    return new Round(site, event, this.build).run(cells, strikesLeader).finally(() => site.stop());
  }

  close(): Promise<void> {
    return removeDirectory(this.directory);
  }
}
