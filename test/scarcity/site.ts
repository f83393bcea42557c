/** Three members with TLS, each in a cgroup of its own, started as the container image and the Helm chart start them. */
import { readFileSync } from 'node:fs';
import path from 'node:path';
import { present } from '../../src/base/assert.js';
import { MiB } from '../../src/base/limits/units.js';
import { packageFile } from '../../src/base/package.js';
import { missingAllocatorVariables } from '../../src/base/system/allocator.js';
import type { Finding } from '../../src/cli/doctor/findings.js';
import { Cgroup } from '../support/cgroup.js';
import { TestCluster } from '../support/cluster.js';
import { type CommandResult, quorate } from '../support/command.js';

export interface Resources {
  readonly memoryMiB: number;
  readonly cores?: number;
  /** The limits are on the parent of the member's cgroup. */
  readonly isParent?: boolean;
  /** The delay of each fsync. */
  readonly syncMs?: number;
}

function nodeFlagsFor(memoryMiB: number): string[] {
  const read = (file: string) => readFileSync(packageFile(`deploy/${file}`), 'utf8');
  const entrypoint = present(/^ENTRYPOINT (.*)$/m.exec(read('Containerfile'))?.[1], 'the image has an entry point');
  const heap = /--max-old-space-size=\{\{ div \(mul \.Values\.memoryMiB (\d+)\) (\d+) \}\}/.exec(
    read('helm/quorate/templates/statefulset.yaml'),
  );
  const [, factor, divisor] = present(heap ?? undefined, 'the chart sets the heap');
  return [
    ...(JSON.parse(entrypoint) as string[]).filter((word) => word.startsWith('--')),
    `--max-old-space-size=${Math.floor((memoryMiB * Number(factor)) / Number(divisor))}`,
  ];
}

export class Site {
  /** The most unreclaimable memory that any member has held. */
  peakBytes = 0;
  /** Rejects when a member exits unexpectedly. */
  readonly failure: Promise<never>;
  private fail: (error: Error) => void = () => {};
  private readonly cgroups = new Map<string, Cgroup>();
  private readonly killed = new Set<string>();
  private readonly sampler = setInterval(() => this.sample(), 50);

  private constructor(
    readonly cluster: TestCluster,
    private readonly resources: Resources,
    private readonly script: string | undefined,
  ) {
    this.failure = new Promise((_resolve, reject) => {
      this.fail = reject;
    });
  }

  /** @param script the `quorate` command of the last release */
  static async prepare(resources: Resources, script?: string): Promise<Site> {
    const cluster = await TestCluster.prepare({
      tls: true,
      timers: 'default',
      slowSyncs: resources.syncMs !== undefined,
      // The only setting that the chart does not have. A member that was down then needs a Raft snapshot sooner.
      settings: 'retention: { log: 1MiB }',
    });
    return new Site(cluster, resources, script);
  }

  get names(): string[] {
    return this.cluster.members.map(({ name }) => name);
  }

  get running(): string[] {
    return this.names.filter((name) => !this.killed.has(name));
  }

  async start(): Promise<void> {
    const { memoryMiB, cores, syncMs = 0, isParent = false } = this.resources;
    await this.cluster.setSyncDelay(syncMs);
    for (const name of this.names) {
      this.cgroups.set(name, new Cgroup({ memoryBytes: memoryMiB * MiB, isParent, ...(cores && { cores }) }));
      this.boot(name);
    }
    await this.cluster.leader();
  }

  boot(name: string): void {
    const cgroup = present(this.cgroups.get(name), 'each member has a cgroup');
    const nodeFlags = nodeFlagsFor(this.resources.memoryMiB);
    const variables = Object.entries(missingAllocatorVariables({}, this.resources.memoryMiB * MiB));
    const launcher = [...cgroup.launcher, 'env', ...variables.map((variable) => variable.join('='))];
    this.cluster.boot(name, { launcher, nodeFlags, script: this.script });
    this.killed.delete(name);
    void this.cluster.exitCode(name).then((code) => {
      if (this.killed.has(name)) return;
      const problem =
        cgroup.oomKills > 0
          ? `the kernel killed ${name} for lack of memory`
          : `${name} exited with ${code}:\n${this.cluster.output(name).slice(-2_000)}`;
      this.fail(new Error(problem));
    });
  }

  raiseMemory(memoryMiB: number): void {
    for (const cgroup of this.cgroups.values()) cgroup.limitMemory(memoryMiB * MiB);
  }

  async kill(name: string): Promise<void> {
    this.killed.add(name);
    await this.cluster.kill(name);
  }

  quorate(...line: string[]): Promise<CommandResult> {
    return quorate(this.cluster, ...line, '--cacert', path.join(this.cluster.directory, 'certs/ca.crt'));
  }

  async doctor(): Promise<Finding[]> {
    const { output, errors } = await this.quorate('doctor', '-o', 'json', '--timeout', '30s');
    if (!output) throw new Error(`doctor failed: ${errors}`);
    return (JSON.parse(output) as { findings: Finding[] }).findings;
  }

  async stop(): Promise<void> {
    clearInterval(this.sampler);
    for (const name of this.names) this.killed.add(name);
    await this.cluster.stop();
    for (const cgroup of this.cgroups.values()) cgroup.remove();
  }

  private sample(): void {
    for (const { anonymousBytes } of this.cgroups.values()) this.peakBytes = Math.max(this.peakBytes, anonymousBytes);
  }
}
