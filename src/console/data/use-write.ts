import { useRef, useState } from 'preact/hooks';
import { ApiError } from './api.js';
import { paused, writes } from './live.js';

export interface Write {
  readonly busy: boolean;
  readonly error: ApiError | undefined;
  /** Runs `send`, which should include any follow-up to a success. Does nothing if a write is in flight. */
  run(send: (requestId: string) => Promise<unknown>): void;
  /** Retries the last write with the same request ID. */
  again(): void;
  /** Clears the error. */
  clear(): void;
}

export function useWrite(): Write {
  const [state, setState] = useState<{ busy: boolean; error?: ApiError | undefined }>({ busy: false });
  const last = useRef<() => Promise<unknown>>(null);
  const running = useRef(false);

  const attempt = async (send: () => Promise<unknown>, error?: ApiError) => {
    if (running.current) return;
    running.current = true;
    last.current = send;
    setState({ busy: true, error });
    try {
      await send();
      setState({ busy: false });
    } catch (thrown) {
      const failure = ApiError.of(thrown);
      // If an earlier attempt may have been applied, keep reporting its outcome as unknown: a transient failure of the
      // retry does not settle it.
      setState({ busy: false, error: error?.outcomeUnknown && failure.isTransient ? error : failure });
    } finally {
      running.current = false;
      paused.set(false);
      writes.set(writes.value + 1);
    }
  };
  return {
    busy: state.busy,
    error: state.error,
    run(send) {
      const requestId = newRequestId();
      void attempt(() => send(requestId));
    },
    again: () => last.current && void attempt(last.current, state.error),
    clear: () => setState({ busy: running.current }),
  };
}

/** crypto.randomUUID is unavailable without TLS. */
function newRequestId(): string {
  return Array.from(crypto.getRandomValues(new Uint8Array(16)), (byte) => byte.toString(16).padStart(2, '0')).join('');
}
