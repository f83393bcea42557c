/** The events that happen to a service, and the outcome that each must have for its consumers. */
import type { Verdict } from '../drill.js';
import type { Caller } from './caller.js';
import type { Fleet, Host } from './fleet.js';

type Judge = (caller: Caller) => Verdict;

/** The default TTL plus 1 s, as in docs/internals/guarantees.md. */
const detectionMs = 11_000;
/** The allowance for scheduling delays on a busy host. */
const slackMs = 3_000;

/** The check interval in the guides' examples, for the events that wait for several probes. */
const shortIntervalMs = 5_000;

export const events: Readonly<Record<string, (fleet: Fleet) => Promise<Judge>>> = {
  async replacement(fleet) {
    const old = await Promise.all([fleet.start('old1', 1), fleet.start('old2', 1)]);
    await startTraffic(fleet);
    for (const [n, host] of old.entries()) {
      await fleet.start(`new${n + 1}`, 1);
      await fleet.terminate(host);
    }
    const endMs = Date.now();
    await fleet.observe(() => endMs);
    return failsNothing(fleet);
  },

  async 'scale-in'(fleet) {
    const [leaving] = await Promise.all([fleet.start('leaving', 3), fleet.start('staying', 2)]);
    await startTraffic(fleet);
    await fleet.terminate(leaving);
    // Long enough for self-preservation to bring the instances back, if it took them for lost.
    const endMs = Date.now() + detectionMs;
    await fleet.observe(() => endMs);
    return failsNothing(fleet);
  },

  async 'scale-out'(fleet) {
    await fleet.configure(shortIntervalMs);
    await fleet.start('old', 2);
    await startTraffic(fleet);
    const added = await fleet.start('new', 3, { listens: false });
    await fleet.observe(refreshedAfter(Date.now()));
    await fleet.command(added, 'listen');
    await fleet.observe(refreshedAfter(Date.now() + slackMs));
    return failsNothing(fleet, added);
  },

  crash: (fleet) => lose(fleet, fleet.start('lost', 1), fleet.start('alive', 2)),
  'lost zone': (fleet) => lose(fleet, fleet.start('lost', 2), fleet.start('alive', 2, { zone: 'b' })),
  /** A lost zone that is large enough to trigger self-preservation. */
  'lost majority': (fleet) => lose(fleet, fleet.start('lost', 3), fleet.start('alive', 2, { zone: 'b' })),

  /** The health check fails everywhere, while the instances keep serving. */
  async 'bad check'(fleet) {
    await fleet.configure(shortIntervalMs);
    const host = await fleet.start('alive', 3);
    await startTraffic(fleet);
    await fleet.command(host, 'fail checks');
    await fleet.observe(refreshedAfter(Date.now() + slackMs));
    return failsNothing(fleet);
  },
};

/** Returns the time by which each consumer must know of a change to the registry. */
function refreshedAfter(changeMs: number): (caller: Caller) => number {
  return ({ cacheMs = 0 }) => changeMs + cacheMs;
}

/** @param added a host whose instances must all have received requests */
function failsNothing(fleet: Fleet, added?: Host): Judge {
  return (caller) => {
    const requests = fleet.requestsOf(caller);
    const failed = requests.filter(({ error }) => error);
    const unused = added?.ids.filter((id) => !requests.some(({ by }) => by === id)) ?? [];
    if (unused.length > 0) return { summary: `${unused.length} unused`, violation: `${unused} got no request` };
    const drains = fleet.drainsFor(caller).map(({ tookMs }) => Math.round(tookMs / 1_000));
    const longest = drains.length > 0 ? ` ${Math.max(...drains)}s` : '';
    return { summary: `${failed.length}/${requests.length}${longest}`, violation: failed[0]?.error };
  };
}

/** Kills the first host. Failures must end within the detection time, and not return. */
async function lose(fleet: Fleet, ...hosts: [Promise<Host>, Promise<Host>]): Promise<Judge> {
  const [lost] = await Promise.all(hosts);
  await startTraffic(fleet);
  await fleet.observe(() => 0);
  await fleet.kill(lost);
  const killedMs = Date.now();
  const deadlineOf = refreshedAfter(killedMs + detectionMs + slackMs);
  await fleet.observe(deadlineOf);
  return (caller) => {
    const requests = fleet.requestsOf(caller);
    const failed = requests.filter(({ error }) => error);
    const last = failed.at(-1);
    const summary = `${failed.length}/${requests.length}`;
    if (!last) return { summary };
    const seconds = Math.max(0, Math.ceil((last.startMs - killedMs) / 1_000));
    if (last.startMs <= deadlineOf(caller)) return { summary: `${summary} ${seconds}s` };
    return { summary, violation: `${last.error}, ${seconds} s after the crash` };
  };
}

/** The first request must succeed, whichever member its consumer asks. */
async function startTraffic(fleet: Fleet): Promise<void> {
  await fleet.replicate();
  await fleet.startTraffic();
}
