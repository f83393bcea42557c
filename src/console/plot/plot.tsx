import { Cursor, type CursorTime, Readout, useCursorTime } from './cursor.js';
import { type Marker, Markers } from './markers.js';
import { type Period, type PlotData, positionOf, stepColumns, timeAxis, valueAxis } from './model.js';
import { useCanvas } from './use-canvas.js';
import { rangeText, ValueTable } from './values.js';

interface Props {
  readonly title: string;
  readonly data: PlotData;
  readonly period: Period;
  readonly markers: readonly Marker[];
  /** Periods to highlight, such as an incident. */
  readonly shaded: readonly Period[];
  /** A `panel` shows its title, and a `section` is under a heading already. `compact` is for use within a card, and has no table. */
  readonly layout: 'section' | 'panel' | 'compact';
  /** Plots that share this show their cursors at the same time. */
  readonly cursor?: CursorTime;
}

/** Plots values over time. Only the axes and lines are on a canvas, so everything else is accessible HTML. */
export function Plot({ title, data, period, markers, shaded, layout, cursor }: Props) {
  const ownCursor = useCursorTime();
  const time = timeAxis(period);
  const value = valueAxis(data, layout === 'compact' ? 3 : 5);
  const labels = value.ticks.map(data.unit.format);
  const drawing = { columns: stepColumns(data, time), time, value, labels };
  const { host, area, areaWidth, hasFailed } = useCanvas(data.series, drawing);
  const visibleMarkers = markers.filter(({ atMs }) => atMs >= time.startMs);
  return (
    <figure class={layout === 'compact' ? 'plot' : 'plot card'} data-layout={layout} aria-label={title}>
      <figcaption>
        {layout === 'panel' && <h3>{title}</h3>}
        <Readout data={data} period={period} cursor={cursor ?? ownCursor} />
      </figcaption>
      <div class="plot-body" style={{ '--label-length': Math.max(...labels.map(({ length }) => length)) }}>
        <div ref={host} class="plot-canvas" role="img" aria-label={rangeText(data)} />
        <div ref={area} class="plot-area">
          {hasFailed && <p class="quiet small">The plot could not be loaded. Reload the page to try again.</p>}
          {shaded.map(({ startMs, endMs }) => (
            <div
              key={startMs}
              class="plot-shade"
              style={{ '--x': positionOf(startMs, time), '--end': positionOf(endMs, time) }}
            />
          ))}
          {areaWidth > 0 && <Markers of={visibleMarkers} time={time} width={areaWidth} />}
          <Cursor title={title} data={data} period={period} time={time} value={value} cursor={cursor ?? ownCursor} />
        </div>
      </div>
      {layout !== 'compact' && <ValueTable title={title} of={data} />}
    </figure>
  );
}
