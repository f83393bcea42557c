import { useEffect, useState } from 'preact/hooks';

/** The value as it was when the typing last paused for so long. */
export function useDebounced(value: string, pauseMs = 150): string {
  const [settled, setSettled] = useState(value);
  useEffect(() => {
    const timer = setTimeout(() => setSettled(value), pauseMs);
    return () => clearTimeout(timer);
  }, [value, pauseMs]);
  return settled;
}
