import { useState } from 'preact/hooks';
import type { Release } from '../../wire/http/releases.js';
import { useCursorTime } from '../plot/cursor.js';
import type { Marker } from '../plot/markers.js';
import { Plot } from '../plot/plot.js';
import { list, sentence } from '../text/words.js';
import { Button } from '../ui/button.js';
import { Icon } from '../ui/icon.js';
import { Section } from '../ui/layout.js';
import { isFlat, type Phase, panelsOf, phasesOf } from './history.js';
import { isOpen, progressOf } from './release-state.js';
import { stepTitle } from './steps.js';

/** Plots the canaries against the control group, and the value of each metric condition. */
export function HistoryPlots({ of: release }: { of: Release }) {
  const cursor = useCursorTime();
  const [showsAll, setShowsAll] = useState(false);
  const { beganAtMs, movedAtMs, judgement, conditions = [] } = release;
  if (!judgement?.history?.length) return null;
  const phases = phasesOf(judgement.history, beganAtMs);
  const markers = phases.map((phase) => phaseMarker(phase, release));
  if (!isOpen(release)) markers.push(endMarker(release));
  const panels = panelsOf(judgement.history, conditions);
  const flat = panels.filter(isFlat).map(({ title }) => title.toLowerCase());
  const hasRequests = judgement.history.some(
    ({ canaries, control }) => (canaries.errorRate ?? control.errorRate) !== undefined,
  );
  return (
    <Section title="Canaries over time">
      <div class="release-panels">
        {(showsAll ? panels : panels.filter((panel) => !isFlat(panel))).map((panel) => (
          <Plot
            key={panel.title}
            title={panel.title}
            layout="panel"
            data={panel}
            period={{ startMs: beganAtMs, endMs: Math.max(judgement.atMs, movedAtMs) }}
            markers={markers}
            shaded={phases.filter(({ kind }) => kind === 'suspension')}
            cursor={cursor}
          />
        ))}
      </div>
      {flat.length > 0 && (
        <p class="hint">
          At zero throughout: {list(flat, flat.length)}.{' '}
          <Button onClick={() => setShowsAll(!showsAll)}>{showsAll ? 'Hide empty plots' : 'Show empty plots'}</Button>
        </p>
      )}
      {!hasRequests && (
        <p class="hint">No consumer has reported requests, so their outcomes and durations are unknown.</p>
      )}
    </Section>
  );
}

function phaseMarker({ kind, step, startMs }: Phase, { steps }: Release): Marker {
  const texts = {
    step: { symbol: step, title: `Step ${step}`, detail: stepTitle(steps[step - 1] ?? {}) },
    suspension: {
      symbol: <Icon name="warn" />,
      title: 'Suspended',
      detail: 'The canaries returned to the stable version.',
    },
    retry: { symbol: step, title: `Retry of step ${step}`, detail: 'The canaries received the new version again.' },
  };
  return { key: `${kind} ${startMs}`, atMs: startMs, ...texts[kind] };
}

function endMarker(release: Release): Marker {
  return {
    key: 'end',
    atMs: release.movedAtMs,
    symbol: <Icon name={release.state === 'FOR_ALL' ? 'yes' : 'no'} />,
    title: `The release ${progressOf(release)}`,
    detail: sentence(release.why),
  };
}
