import { useRef } from 'preact/hooks';

/** Calls the function of the latest render. An effect keeps its function until it runs again, and with it all the rows of that render. */
export function useLatest(act: () => void): () => void {
  const latest = useRef(act);
  latest.current = act;
  return () => latest.current();
}
