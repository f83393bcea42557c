import type { TargetedPointerEvent } from 'preact';
import { useState } from 'preact/hooks';
import { now } from '../data/live.js';
import { Store, useStore } from '../data/store.js';
import { clock } from '../text/times.js';
import { indexAt, lastKnownIndex, type Period, type PlotData, positionOf, type ValueAxis, valueText } from './model.js';
import { Legend } from './values.js';

/** The cursor is a time instead of a position, so it stays on its values when the plot is updated or resized. */
export type CursorTime = Store<number | undefined>;

export function useCursorTime(): CursorTime {
  return useState(() => new Store<number | undefined>(undefined))[0];
}

/**
 * Shows the values at the cursor, or else the last ones. If those are not current, it says when they ended: after a
 * rollback there are no canaries, and their last values are the reason.
 */
export function Readout({ data, period, cursor }: Pick<Props, 'data' | 'period' | 'cursor'>) {
  const selected = useStore(cursor);
  const index = selected === undefined ? lastKnownIndex(data) : indexAt(data.times, Math.max(period.startMs, selected));
  const endedAtMs = selected === undefined ? data.times[index + 1] : undefined;
  return (
    <>
      {endedAtMs !== undefined && <span class="plot-age">until {clock(endedAtMs, now.value)}</span>}
      <Legend of={data} index={index} />
    </>
  );
}

interface Props {
  readonly title: string;
  readonly data: PlotData;
  readonly period: Period;
  readonly time: Period;
  readonly value: ValueAxis;
  readonly cursor: CursorTime;
}

/** Shows the values at the time that a pointer or the arrow keys select. To a screen reader, it is a slider. */
export function Cursor({ title, data, period: { startMs, endMs }, time, value, cursor }: Props) {
  const clamp = (ms: number) => Math.round(Math.min(endMs, Math.max(startMs, ms)));
  const selected = useStore(cursor);
  const atMs = clamp(selected ?? endMs);
  const index = indexAt(data.times, atMs);
  const position = positionOf(atMs, time);
  const texts = data.series.map(({ label, values }) => `${label} ${valueText(values[index], data.unit)}`);
  const hide = () => cursor.set(undefined);

  const onPointer = ({ clientX, currentTarget }: TargetedPointerEvent<HTMLElement>) => {
    const { left, width } = currentTarget.getBoundingClientRect();
    cursor.set(clamp(time.startMs + ((clientX - left) / width) * (time.endMs - time.startMs)));
  };
  const onKeyDown = (event: KeyboardEvent) => {
    if (event.key === 'Escape') return hide();
    const previous = data.times.findLast((each) => each < atMs) ?? startMs;
    const next = data.times[index + 1] ?? endMs;
    const targets: Record<string, number> = {
      ArrowLeft: previous,
      ArrowDown: previous,
      ArrowRight: next,
      ArrowUp: next,
      Home: startMs,
      End: endMs,
    };
    const target = targets[event.key];
    if (target === undefined || event.altKey || event.ctrlKey || event.metaKey) return;
    event.preventDefault();
    cursor.set(clamp(target));
  };

  return (
    <div
      class="plot-slider"
      role="slider"
      tabIndex={0}
      aria-label={`${title} over time`}
      aria-valuemin={0}
      aria-valuemax={100}
      aria-valuenow={Math.round(100 * position)}
      aria-valuetext={`${clock(atMs, now.value)}: ${texts.join(', ')}`}
      onPointerDown={onPointer}
      onPointerMove={onPointer}
      // After a touch, the cursor stays until the focus moves on.
      onPointerUp={(event) => {
        event.currentTarget.focus({ preventScroll: true });
        onPointer(event);
      }}
      onPointerLeave={({ pointerType }) => pointerType !== 'touch' && hide()}
      onPointerCancel={hide}
      onFocus={() => cursor.set(atMs)}
      onBlur={hide}
      onKeyDown={onKeyDown}
    >
      {selected !== undefined && (
        <>
          <div class="plot-cursor" style={{ '--x': position }}>
            {data.series.map(({ label, kind, values }) => {
              const current = values[index];
              if (current === undefined) return null;
              const y = (current - value.bottom) / (value.top - value.bottom);
              return <i key={label} data-series={kind} style={{ '--y': y }} />;
            })}
          </div>
          <span class="plot-time" style={{ '--x': position }}>
            {clock(atMs, now.value)}
          </span>
          <div class="plot-tooltip" data-side={position > 0.5 ? 'left' : 'right'} style={{ '--x': position }}>
            <Legend of={data} index={index} />
          </div>
        </>
      )}
    </div>
  );
}
