/** The changes that preceded a degradation. The cluster only knows the order of events, so none is called the cause. */
import { useState } from 'preact/hooks';
import { byRole } from '../../base/candidate-roles.js';
import type { CandidateChange, ChangeEntry, Degradation } from '../../wire/http/change-log.js';
import { nameOf } from '../data/services.js';
import { duration } from '../text/times.js';
import { list } from '../text/words.js';
import { Button } from '../ui/button.js';
import { Steady } from '../ui/steady.js';
import { Entry } from './entry.js';

const causesAtFirst = 3;

const relationNotes: Readonly<Record<string, string>> = {
  reads: 'Used by this service',
  name: 'Probably used by this service',
};

/** Returns the changes that `Causes` lists at first, the likeliest cause first. */
export function listedChanges(degradation: Degradation | undefined): ChangeEntry[] {
  const { causes, responses } = byRole(degradation?.candidates ?? []);
  return [...causes.slice(0, causesAtFirst), ...responses].map(({ change }) => change);
}

/** Lists the likeliest change first, and then what people have done about the incident. */
export function Causes({ of, opensDiff = true }: { of: Degradation; opensDiff?: boolean }) {
  const [showsAll, setShowsAll] = useState(false);
  const { causes, responses } = byRole(of.candidates);
  const more = causes.length - causesAtFirst;
  const list = (title: string, rows: readonly CandidateChange[]) => (
    <Steady rows={rows} asked={String(showsAll)} keyOf={({ change }) => String(change.id)}>
      {(shown) => (
        <ol class="timeline" aria-label={`${title} for ${nameOf(of)}`}>
          {shown.map(({ change, relation, role }, at) => (
            <Entry
              key={change.id}
              of={change}
              startsOpen={opensDiff && at === 0 && role !== 'response'}
              when={offsetText(change.atMs - of.sinceMs)}
              note={relationNotes[relation]}
            />
          ))}
        </ol>
      )}
    </Steady>
  );
  return (
    <div class="causes">
      {causes.length === 0 ? (
        <p class="timeline-note">
          No possible cause found: no recent change to the service or its configuration is recorded.
        </p>
      ) : (
        <>
          <p class="timeline-heading">
            <strong>Possible causes</strong> Close in time, but may be unrelated
            {more > 0 && (
              <Button kind="bare" onClick={() => setShowsAll(!showsAll)}>
                {showsAll ? 'Show fewer' : `Show ${more} more`}
              </Button>
            )}
          </p>
          {list('Possible causes', showsAll ? causes : causes.slice(0, causesAtFirst))}
        </>
      )}
      {responses.length > 0 && (
        <>
          <p class="timeline-heading">
            <strong>Responses</strong> Undos and drains since the incident started
          </p>
          {list('Responses', responses)}
        </>
      )}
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
