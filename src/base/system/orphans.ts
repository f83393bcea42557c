/**
 * For commands that run the user's programs. PID 1 inherits every orphan of its container, but Node.js can wait only for
 * the children that it started. The others stay zombies, which count toward the container's process limit.
 */
export function warnIfOrphansLeak(warn: (message: string) => void): void {
  if (process.pid !== 1) return;
  warn(
    'quorate is running as PID 1 and cannot reap orphaned processes: start the container with an init process (docker run --init), or set shareProcessNamespace in a Kubernetes pod',
  );
}
