/** A watch retries forever, so the CLI reports when it is waiting for the cluster. */
import type { QuorateError } from '../base/errors.js';
import { isUnavailable } from '../client/errors.js';
import type { ProgressEvent } from '../client/watch/events.js';
import type { Terminal } from '../terminal/terminal.js';

/** An idle cluster sends a progress event every 4 s, so a longer silence indicates an outage. */
const idleTimeoutMs = 7_000;

/**
 * Yields snapshots and changes, and reports the start and end of an outage on stderr.
 * @param events must come from a watch with `progress: true`, or an idle cluster looks like an outage
 */
export async function* follow<Event extends { readonly kind: 'snapshot' | 'changes' | 'progress' }>(
  events: AsyncIterable<Event | ProgressEvent> & { onStall?: ((error: QuorateError) => void) | undefined },
  terminal: Terminal,
  outageAfterMs = idleTimeoutMs,
): AsyncGenerator<Event, void, undefined> {
  let outage = false;
  let rejection: string | undefined;
  const report = (cause: string): void => {
    if (!outage) terminal.writeError(`${cause}; the watch will resume automatically (Ctrl-C to stop)`);
    outage = true;
  };
  events.onStall = (error) => {
    if (isUnavailable(error) || error.reason === rejection) return;
    [outage, rejection] = [false, error.reason];
    report(error.message);
  };
  const timer = setTimeout(report, outageAfterMs, 'no response from the cluster');
  try {
    for await (const event of events) {
      timer.refresh();
      if (isProgress(event) && event.leaderContactAgeMs > outageAfterMs) {
        report('the member has lost contact with the leader');
        continue;
      }
      if (outage) terminal.writeError('the cluster is responding again');
      [outage, rejection] = [false, undefined];
      if (!isProgress(event)) yield event;
    }
  } finally {
    clearTimeout(timer);
  }
}

function isProgress(event: { readonly kind: string }): event is ProgressEvent {
  return event.kind === 'progress';
}
