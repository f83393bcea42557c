/** Starts and stops the CPU profile of a member that runs with agent.mjs, and reports it. */
import { copyFile, readFile, rm } from 'node:fs/promises';
import path from 'node:path';
import { until } from 'quorate/testing';
import type { Cluster, MemberPlan } from '../cluster/cluster.js';
import type { QuorateOptions } from '../cluster/quorate.js';
import { type CpuProfile, summarize } from './cpu-profile.js';
import { type Facts, report, reportFacts } from './report.js';

/** Returns the options for members that write their profiles to `directory`. */
export function profiledIn(directory: string): QuorateOptions {
  return {
    inParts: true,
    nodeArguments: ['--import', new URL('agent.mjs', import.meta.url).href],
    environment: { QUORATE_PROFILE: directory },
  };
}

export class Profiler {
  private constructor(
    private readonly cluster: Cluster,
    private readonly member: MemberPlan,
    private readonly directory: string,
  ) {}

  /** @param role "leader" or "follower" */
  static async of(cluster: Cluster, role: string, directory: string): Promise<Profiler> {
    const leader = await cluster.leader();
    const member = role === 'leader' ? leader : cluster.others(leader)[0];
    if (!member) throw new Error('there is no such member');
    return new Profiler(cluster, member, directory);
  }

  /** Starts the profile, or ends it if it is running. */
  readonly toggle = (): Promise<void> => this.cluster.signal(this.member, 'SIGUSR2', false);

  /** Copies the ended profile to `file` and returns its summary. `details` are the load's own measurements. */
  async report(file: string, top: number, details: Readonly<Record<string, number>>): Promise<string> {
    const results = path.join(this.directory, String(this.cluster.pid(this.member)));
    const facts = await until('the profile is written', () => read<Facts>(`${results}.json`), 60_000);
    const profile = await read<CpuProfile>(`${results}.cpuprofile`);
    if (!profile) throw new Error('there is no profile');
    await copyFile(`${results}.cpuprofile`, file);
    // The next profile of this member is complete when this file appears again.
    await rm(`${results}.json`);
    return `${report(summarize(profile), top)}\n${reportFacts(facts, details)}\nflame graph: ${file}`;
  }
}

async function read<T>(file: string): Promise<T | undefined> {
  try {
    return JSON.parse(await readFile(file, 'utf8')) as T;
  } catch {
    return undefined;
  }
}
