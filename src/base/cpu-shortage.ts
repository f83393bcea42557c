/** Judges and describes a member's wait for CPU time, in the same words for its log, `doctor` and the console. */

/** See MemberCpu in cluster.proto for the fields. */
export interface CpuReport {
  readonly waitShare: number;
  readonly estimated: boolean;
  readonly quotaCores: number;
  readonly throttledShare: number;
}

/** The alert rule QuorateCpuStarved has the same threshold. */
const starvedShare = 0.25;
/** A quota that runs out in most periods is too small, even if it runs out late in each. */
const tightQuota = { throttledShare: 0.5, waitShare: 0.1 };
/** A quota that runs out less often than this does not explain the wait. */
const throttledShareToBlame = 0.1;

export function isStarved({ waitShare, throttledShare }: Pick<CpuReport, 'waitShare' | 'throttledShare'>): boolean {
  return waitShare >= (throttledShare >= tightQuota.throttledShare ? tightQuota.waitShare : starvedShare);
}

/** Returns a phrase whose subject is the member. */
export function cpuWaitText({ waitShare, estimated, quotaCores, throttledShare }: CpuReport): string {
  const wait = `waits for a CPU ${percent(waitShare)} of the time${estimated ? ' (estimated from late timers)' : ''}`;
  if (quotaCores === 0) return wait;
  const cores = Number(quotaCores.toFixed(3));
  return `${wait}; its quota of ${cores} ${cores === 1 ? 'core' : 'cores'} ran out in ${percent(throttledShare)} of periods`;
}

export function cpuAdvice({ throttledShare }: CpuReport): string {
  return throttledShare >= throttledShareToBlame
    ? 'raise or remove its CPU limit (resources.limits.cpu in Kubernetes, --cpus in Docker, CPUQuota in systemd), or reduce its load'
    : 'move other work off its host, give the host more cores, or reserve CPU time for the member';
}

function percent(share: number): string {
  return `${Math.round(100 * share)}%`;
}
