import type { ComponentChildren } from 'preact';
import { useEffect, useState } from 'preact/hooks';

const delayMs = 300;

/** A static loading skeleton. It appears only after a short delay, so that fast responses cause no flicker. */
export function Loading({ what, children }: { what: string; children?: ComponentChildren }) {
  const [late, setLate] = useState(false);
  useEffect(() => {
    const timer = setTimeout(() => setLate(true), delayMs);
    return () => clearTimeout(timer);
  }, []);
  if (!late) return <div aria-busy="true" />;
  return (
    <>
      <p class="hidden" role="status">
        Loading {what}
      </p>
      <div class="loading" aria-busy="true" inert>
        {children ??
          [280, 220, 250].map((width) => (
            <p key={width}>
              <WaitBar width={width} />
            </p>
          ))}
      </div>
    </>
  );
}

export function WaitBar({ width }: { width: number }) {
  return <span class="wait-bar" style={{ width: `${width}px` }} />;
}
