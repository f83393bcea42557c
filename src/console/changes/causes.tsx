/** The changes that preceded a degradation. The cluster only knows the order of events, so none is called the cause. */
import { useState } from 'preact/hooks';
import type { Degradation } from '../../wire/http/change-log.js';
import { nameOf } from '../data/services.js';
import { duration } from '../text/times.js';
import { list } from '../text/words.js';
import { Button } from '../ui/button.js';
import { Steady } from '../ui/steady.js';
import { Entry } from './entry.js';

export const causesAtFirst = 3;

const relationNotes: Readonly<Record<string, string>> = {
  reads: 'Used by this service',
  name: 'Probably used by this service',
};

/** Lists the likeliest change first, with its diff open. */
export function Causes({ of }: { of: Degradation }) {
  const [showsAll, setShowsAll] = useState(false);
  const more = of.candidates.length - causesAtFirst;
  if (of.candidates.length === 0)
    return (
      <p class="timeline-note">
        No possible cause found: no recent change to the service or its configuration is recorded.
      </p>
    );
  return (
    <div class="causes">
      <p class="timeline-heading">
        <strong>Possible causes</strong> Close in time, but may be unrelated
        {more > 0 && (
          <Button kind="bare" onClick={() => setShowsAll(!showsAll)}>
            {showsAll ? 'Show fewer' : `Show ${more} more`}
          </Button>
        )}
      </p>
      <Steady
        rows={showsAll ? of.candidates : of.candidates.slice(0, causesAtFirst)}
        asked={String(showsAll)}
        keyOf={({ change }) => String(change.id)}
      >
        {(shown) => (
          <ol class="timeline" aria-label={`Possible causes for ${nameOf(of)}`}>
            {shown.map(({ change, relation }, at) => (
              <Entry
                key={change.id}
                of={change}
                startsOpen={at === 0}
                when={offsetText(change.atMs - of.sinceMs)}
                note={relationNotes[relation]}
              />
            ))}
          </ol>
        )}
      </Steady>
    </div>
  );
}

function offsetText(ms: number): string {
  if (Math.abs(ms) < 1000) return ms > 0 ? 'just after' : 'just before';
  return `${duration(Math.abs(ms))} ${ms > 0 ? 'after' : 'before'}`;
}

/** Warns that a service's changes may be incomplete, because these members did not report its documents. */
export function SilentMembers({ names }: { names: readonly string[] }) {
  if (names.length === 0) return null;
  return (
    <p class="timeline-note is-warn">
      No response from {list(names)}: changes to the service's documents may be missing.
    </p>
  );
}
