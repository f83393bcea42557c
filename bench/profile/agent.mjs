/**
 * Preloaded into a member (--import). The first SIGUSR2 starts a CPU profile. The second writes it to
 * $QUORATE_PROFILE/PID.cpuprofile, with CPU and GC totals in PID.json. It has no overhead until the first signal.
 */
import { renameSync, writeFileSync } from 'node:fs';
import { Session } from 'node:inspector';
import { PerformanceObserver, performance } from 'node:perf_hooks';

const file = `${process.env.QUORATE_PROFILE}/${process.pid}`;
const samplingMicroseconds = 250;
let running;

function begin() {
  const session = new Session();
  session.connect();
  const collections = { minor: { count: 0, ms: 0 }, major: { count: 0, ms: 0 } };
  const observer = new PerformanceObserver((list) => {
    for (const { duration, detail } of list.getEntries()) {
      // NODE_PERFORMANCE_GC_MINOR is 1; all others work on the old generation.
      const kind = detail.kind === 1 ? collections.minor : collections.major;
      kind.count++;
      kind.ms += duration;
    }
  });
  session.post('Profiler.enable');
  session.post('Profiler.setSamplingInterval', { interval: samplingMicroseconds });
  session.post('Profiler.start', () => {
    observer.observe({ entryTypes: ['gc'] });
    running = { session, collections, observer, cpu: process.cpuUsage(), began: performance.now() };
  });
}

function end({ session, collections, observer, cpu, began }) {
  const { user, system } = process.cpuUsage(cpu);
  const facts = {
    seconds: (performance.now() - began) / 1_000,
    cpuSeconds: (user + system) / 1e6,
    collections,
  };
  session.post('Profiler.stop', (error, result) => {
    observer.disconnect();
    session.disconnect();
    if (error) throw error;
    writeFileSync(`${file}.cpuprofile`, JSON.stringify(result.profile));
    // Write atomically, because the reader polls for this file.
    writeFileSync(`${file}.json.new`, JSON.stringify(facts));
    renameSync(`${file}.json.new`, `${file}.json`);
  });
}

process.on('SIGUSR2', () => {
  if (!running) begin();
  else {
    end(running);
    running = undefined;
  }
});
