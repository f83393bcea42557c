/** Members that take CPU profiles of themselves when they are asked: the other end of agent.mjs. */
import { readFile, rm, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { until } from '../../test/support/until.js';
import type { Cluster, MemberPlan, StoreKind } from '../cluster/cluster.js';
import { type QuorateOptions, quorateWith } from '../cluster/quorate.js';
import type { CpuProfile } from './cpu-profile.js';
import type { Facts } from './report.js';

const agent = new URL('agent.mjs', import.meta.url).href;
const writeMs = 60_000;

export class Profiler {
  /** @param directory where members write their profiles */
  constructor(private readonly directory: string) {}

  quorateWith(options: Pick<QuorateOptions, 'hasUsers' | 'encrypts'>): StoreKind {
    return quorateWith({
      ...options,
      inParts: true,
      nodeArguments: ['--import', agent],
      environment: { QUORATE_PROFILE: this.directory },
    });
  }

  async begin(cluster: Cluster, member: MemberPlan, samplingMicroseconds: number): Promise<void> {
    await writeFile(`${this.fileOf(cluster, member)}.interval`, String(samplingMicroseconds));
    await cluster.signal(member, 'SIGUSR2', false);
  }

  end(cluster: Cluster, member: MemberPlan): Promise<void> {
    return cluster.signal(member, 'SIGUSR2', false);
  }

  /** Waits for the one that was ended last. */
  async take(cluster: Cluster, member: MemberPlan): Promise<{ profile: CpuProfile; facts: Facts }> {
    const file = this.fileOf(cluster, member);
    const written = () => readFile(`${file}.json`, 'utf8').catch(() => undefined);
    const facts = JSON.parse(await until('the profile is written', written, writeMs)) as Facts;
    const profile = JSON.parse(await readFile(`${file}.cpuprofile`, 'utf8')) as CpuProfile;
    await rm(`${file}.json`);
    return { profile, facts };
  }

  private fileOf(cluster: Cluster, member: MemberPlan): string {
    return path.join(this.directory, String(cluster.pid(member)));
  }
}
