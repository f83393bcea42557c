/** Profiles one member during the phases of a benchmark. */
import { mkdir, readFile, rename, rm, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { until } from 'quorate/testing';
import type { Cluster, MemberPlan } from '../cluster/cluster.js';
import type { QuorateOptions } from '../cluster/quorate.js';
import { summarize } from './cpu-profile.js';
import { report } from './report.js';

export type Around = <T>(phase: string, run: () => Promise<T>) => Promise<T>;

const profiledFunctions = 45;

/** Returns the options that let a member be profiled, if there is a directory for that. */
export function profiledIn(directory: string | undefined): QuorateOptions {
  if (!directory) return {};
  return {
    inParts: true,
    nodeArguments: ['--import', new URL('agent.mjs', import.meta.url).href],
    environment: { QUORATE_PROFILE: path.resolve(directory) },
  };
}

/** Returns a wrapper that profiles a follower, or the only member, and writes a summary per phase. */
export async function profiling(
  cluster: Cluster,
  directory: string | undefined,
  prefix = '',
  steadyLeader?: MemberPlan,
): Promise<Around> {
  if (!directory) return (_phase, run) => run();
  await mkdir(directory, { recursive: true });
  return async (phase, run) => {
    const leader = steadyLeader ?? (await cluster.leader());
    const [member = leader] = cluster.others(leader);
    await cluster.signal(member, 'SIGUSR2', false);
    const result = await run();
    await cluster.signal(member, 'SIGUSR2', false);
    const written = path.join(directory, String(cluster.pid(member)));
    const isWritten = () =>
      rm(`${written}.json`).then(
        () => true,
        () => false,
      );
    await until('the profile is written', isWritten, 60_000);
    const file = path.join(directory, prefix + phase);
    await rename(`${written}.cpuprofile`, `${file}.cpuprofile`);
    const profile = JSON.parse(await readFile(`${file}.cpuprofile`, 'utf8'));
    await writeFile(`${file}.txt`, `${report(summarize(profile), profiledFunctions)}\n`);
    return result;
  };
}
