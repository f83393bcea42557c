/**
 * Preload script that prints the longest event loop turn since the previous SIGUSR2. It measures the main thread's CPU
 * time, so that other processes on the host do not count.
 */
import { isMainThread } from 'node:worker_threads';

function cpuMs() {
  const { user, system } = process.threadCpuUsage?.() ?? process.cpuUsage();
  return (user + system) / 1_000;
}

if (isMainThread) {
  let reportedAt = cpuMs();
  let turnAt = reportedAt;
  let longestMs = 0;
  const endTurn = () => {
    const now = cpuMs();
    longestMs = Math.max(longestMs, now - turnAt);
    turnAt = now;
  };
  setInterval(endTurn, 1).unref();
  process.on('SIGUSR2', () => {
    endTurn();
    console.error(`stall ${Math.round(longestMs)} of ${Math.round(turnAt - reportedAt)} ms`);
    reportedAt = turnAt;
    longestMs = 0;
  });
}
