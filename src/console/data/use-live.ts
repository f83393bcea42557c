import { useLayoutEffect, useMemo, useRef } from 'preact/hooks';
import { ApiError } from './api.js';
import { onCatchUp } from './catch-up.js';
import { onEvent, writes } from './live.js';
import { Store, useStore } from './store.js';
import type { StreamEvent } from './stream-messages.js';
import { ThrottledTask } from './throttled-task.js';

export interface Live<T> {
  /** The data, or undefined while loading. After a transient error it keeps the last result. */
  readonly data: T | undefined;
  readonly error: ApiError | undefined;
  reload(): void;
}

/**
 * Reads data and refreshes it after an event for which `outdates` returns true, after a `reset`, after a write by
 * this tab, and once it may have missed changes (see catch-up.ts).
 *
 * Reads should pass `stale: true`, so that the console works without a quorum. This is consistent as long as the events
 * come from the same member, which applies a write before it responds. The banner warns if the member lags.
 * @param inputs The dependencies. When one changes, the data is discarded and read again.
 */
export function useLive<T>(
  read: () => Promise<T>,
  inputs: readonly unknown[],
  outdates: (event: StreamEvent) => boolean = () => false,
  { backsOff = false } = {},
): Live<T> {
  const latest = useRef({ read, outdates });
  latest.current = { read, outdates };
  const live = useMemo(() => new LiveRead(() => latest.current.read(), { backsOff }), inputs);
  useLayoutEffect(() => live.start((event) => latest.current.outdates(event)), [live]);
  return useStore(live.state);
}

export class LiveRead<T> {
  private readonly paced: ThrottledTask;
  readonly state = new Store<Live<T>>({ data: undefined, error: undefined, reload: () => this.paced.now() });

  constructor(
    private readonly read: () => Promise<T>,
    { backsOff = false, restMs }: { backsOff?: boolean; restMs?: number } = {},
  ) {
    this.paced = new ThrottledTask(() => this.load(), backsOff, restMs);
  }

  /** Starts reading. Returns a function that stops it. */
  start(outdates: (event: StreamEvent) => boolean): () => void {
    const endEvents = onEvent((event) => {
      const retries = event.name === 'heartbeat' && this.state.value.error?.isTransient;
      if (outdates(event) || event.name === 'reset' || retries) this.paced.soon();
    });
    const endWrites = writes.subscribe(() => this.paced.now());
    const endCatchUps = onCatchUp(() => this.paced.refresh());
    this.paced.now();
    return () => {
      endEvents();
      endWrites();
      endCatchUps();
      this.paced.stop();
    };
  }

  private async load(): Promise<void> {
    const { data, reload } = this.state.value;
    try {
      this.state.set({ data: await this.read(), error: undefined, reload });
    } catch (thrown) {
      const error = ApiError.of(thrown);
      this.state.set({ data: error.isTransient ? data : undefined, error, reload });
    }
  }
}
