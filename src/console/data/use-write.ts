import { useRef, useState } from 'preact/hooks';
import { ApiError } from './api.js';
import { setLeaveWarning } from './leave-warning.js';
import { paused, writes } from './live.js';

/**
 * A write of several requests calls this before each of them. It throws if the user has pressed Stop.
 * @param position The number of requests before this one.
 * @param progress Describes the work done so far, such as "Completed 15 of 400 instances".
 */
export type Checkpoint = (position: number, progress: string) => void;

/** Sends a write. It should include any follow-up to a success. */
export type Send = (requestId: string, checkpoint: Checkpoint) => Promise<unknown>;

interface State {
  readonly busy: boolean;
  readonly error?: ApiError | undefined;
  /** The text of the last checkpoint. */
  readonly progress?: string | undefined;
  /** True once the user has pressed Stop. The write stays busy until its current request ends. */
  readonly stopped?: boolean;
}

export interface Write extends State {
  /** True until the outcome is known. A retry repeats the earlier input, so the form must not change meanwhile. */
  readonly locked: boolean;
  /** Does nothing if a write is in flight. */
  run(send: Send): void;
  /** Retries the last write with the same request ID. */
  again(): void;
  /** Ends the write at its next checkpoint. */
  stop(): void;
  /** Clears the error. */
  clear(): void;
}

class Stopped extends Error {}

/** @param options.leavesPage The write ends by loading another page, so the browser must not warn about that. */
export function useWrite({ leavesPage = false } = {}): Write {
  const [state, setState] = useState<State>({ busy: false });
  const last = useRef<() => Promise<unknown>>(null);
  const running = useRef(false);
  const stopping = useRef(false);
  const update = (changes: Partial<State>) => setState((current) => ({ ...current, ...changes }));

  const attempt = async (send: () => Promise<unknown>, { error, progress }: Partial<State> = {}) => {
    if (running.current) return;
    running.current = true;
    stopping.current = false;
    last.current = send;
    setLeaveWarning(running, !leavesPage);
    setState({ busy: true, error, progress });
    try {
      await send();
      setState({ busy: false });
    } catch (thrown) {
      if (thrown instanceof Stopped) return update({ busy: false });
      const failure = ApiError.of(thrown);
      // If an earlier attempt may have been applied, keep reporting its outcome as unknown: a transient failure of the
      // retry does not settle it.
      const isUnsettled = error?.outcomeUnknown && failure.isTransient;
      update({ busy: false, stopped: false, error: isUnsettled ? error : failure });
    } finally {
      running.current = false;
      setLeaveWarning(running, false);
      paused.set(false);
      writes.set(writes.value + 1);
    }
  };
  return {
    ...state,
    locked: state.busy || Boolean(state.error?.outcomeUnknown),
    run(send) {
      const requestId = newRequestId();
      let reached = -1;
      const checkpoint: Checkpoint = (position, progress) => {
        // A retry first repeats the earlier requests. Stopping among them would report too little.
        if (position <= reached) return;
        reached = position;
        update({ progress, error: undefined });
        if (stopping.current) throw new Stopped();
      };
      void attempt(() => send(requestId, checkpoint));
    },
    again: () => last.current && void attempt(last.current, state),
    stop() {
      stopping.current = true;
      update({ stopped: true });
    },
    clear: () => setState({ busy: running.current }),
  };
}

/** crypto.randomUUID is unavailable without TLS. */
function newRequestId(): string {
  return Array.from(crypto.getRandomValues(new Uint8Array(16)), (byte) => byte.toString(16).padStart(2, '0')).join('');
}
