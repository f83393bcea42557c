import { useEffect, useState } from 'preact/hooks';

/** Returns the value once it has stopped changing for `pauseMs`. */
export function useDebounced(value: string, pauseMs = 150): string {
  const [settled, setSettled] = useState(value);
  useEffect(() => {
    const timer = setTimeout(() => setSettled(value), pauseMs);
    return () => clearTimeout(timer);
  }, [value, pauseMs]);
  return settled;
}
