/** A watch retries for ever, so the CLI reports when it is waiting for the cluster. */
import type { ConfigEvent, ProgressEvent, RegistryEvent } from '../client/events.js';
import type { Terminal } from './terminal.js';

/** A quiet cluster sends a progress event every 2 s. */
const silenceMs = 5_000;

/**
 * Yields snapshots and changes, and reports the start and end of an outage on stderr.
 * @param events of a watch with `progress: true`, without which a quiet cluster looks like an outage
 */
export async function* follow<Event extends ConfigEvent | RegistryEvent>(
  events: AsyncIterable<Event | ProgressEvent>,
  terminal: Terminal,
  patienceMs = silenceMs,
): AsyncGenerator<Event, void, undefined> {
  let outage = false;
  const report = (cause: string): void => {
    if (!outage) terminal.complain(`${cause}; the watch waits and goes on by itself, Ctrl-C ends it`);
    outage = true;
  };
  const timer = setTimeout(report, patienceMs, 'nothing comes from the cluster');
  try {
    for await (const event of events) {
      timer.refresh();
      if (event.kind === 'progress' && event.leaderContactAgeMs > patienceMs) {
        report('the member has lost contact with the leader');
        continue;
      }
      if (outage) terminal.complain('the cluster answers again');
      outage = false;
      if (event.kind !== 'progress') yield event;
    }
  } finally {
    clearTimeout(timer);
  }
}
