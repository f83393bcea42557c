import { useLayoutEffect, useMemo, useRef } from 'preact/hooks';
import { ApiError } from './api.js';
import { onEvent, writes } from './live.js';
import { Paced } from './paced.js';
import { Store, useStore } from './store.js';
import type { StreamEvent } from './stream-messages.js';

export interface Live<T> {
  /** Undefined while it loads. Through an error that may pass, the last that was read. */
  readonly data: T | undefined;
  readonly error: ApiError | undefined;
  reload(): void;
}

/**
 * Reads, and reads again when `outdates` says so of an event, after a `reset`, and after a write of this tab.
 *
 * Reads should say `stale: true`: the events are this member's view as well, it has applied a write before it answers it, and so the page works without a
 * majority. The strap says when this member lags.
 * @param inputs when one of them changes, it is something else that is read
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
  private readonly paced: Paced;
  readonly state = new Store<Live<T>>({ data: undefined, error: undefined, reload: () => this.paced.now() });

  constructor(
    private readonly read: () => Promise<T>,
    { backsOff = false, restMs }: { backsOff?: boolean; restMs?: number } = {},
  ) {
    this.paced = new Paced(() => this.load(), backsOff, restMs);
  }

  /** @returns what ends it */
  start(outdates: (event: StreamEvent) => boolean): () => void {
    const endEvents = onEvent((event) => {
      const retries = event.name === 'heartbeat' && this.state.value.error?.mayPass;
      if (outdates(event) || event.name === 'reset' || retries) this.paced.soon();
    });
    const endWrites = writes.subscribe(() => this.paced.now());
    this.paced.now();
    return () => {
      endEvents();
      endWrites();
      this.paced.stop();
    };
  }

  private async load(): Promise<void> {
    const { data, reload } = this.state.value;
    try {
      this.state.set({ data: await this.read(), error: undefined, reload });
    } catch (thrown) {
      const error = ApiError.of(thrown);
      this.state.set({ data: error.mayPass ? data : undefined, error, reload });
    }
  }
}
