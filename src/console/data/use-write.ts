import { useRef, useState } from 'preact/hooks';
import { ApiError } from './api.js';
import { held, writes } from './live.js';

export interface Write {
  readonly busy: boolean;
  readonly error: ApiError | undefined;
  /** Runs `send`, which also does what follows a success. Nothing happens while another one runs. */
  run(send: (requestId: string) => Promise<unknown>): void;
  /** The last one once more, with the same request id. */
  again(): void;
  /** Forgets the error. */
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
      // That the second try did not get through says nothing of the first.
      setState({ busy: false, error: error?.outcomeUnknown && failure.mayPass ? error : failure });
    } finally {
      running.current = false;
      held.set(false);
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

/** Without TLS there is no crypto.randomUUID. */
function newRequestId(): string {
  return Array.from(crypto.getRandomValues(new Uint8Array(16)), (byte) => byte.toString(16).padStart(2, '0')).join('');
}
