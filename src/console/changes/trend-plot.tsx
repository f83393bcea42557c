import type { ChangeEntry, ServiceTrend } from '../../wire/http/change-log.js';
import { now } from '../data/live.js';
import { useStore } from '../data/store.js';
import type { Marker } from '../plot/markers.js';
import type { Series, Unit } from '../plot/model.js';
import { Plot } from '../plot/plot.js';
import { number, quoted } from '../text/words.js';
import { Icon } from '../ui/icon.js';
import { authorOf } from './attribution.js';
import { changeHref } from './links.js';
import { lookOf } from './looks.js';

interface Props {
  readonly of: Pick<ServiceTrend, 'points' | 'changes'>;
  readonly periodMs: number;
  readonly compact?: boolean;
  /** The plot is shaded from this time on. */
  readonly incidentAtMs?: number | undefined;
}

const unit: Unit = { format: number, isInteger: true };

/** Plots a service's usable instances, with a marker at each change. A compact plot starts with its first data. */
export function TrendPlot({ of: { points, changes }, periodMs, compact, incidentAtMs }: Props) {
  const nowMs = useStore(now);
  if (points.length === 0) return <p class="quiet">No instances were registered in this period.</p>;
  const times = points.map(({ atMs }) => atMs);
  const allTimes = [...times, ...changes.map(({ atMs }) => atMs)];
  const endMs = Math.max(nowMs, ...allTimes);
  const failing = points.map((point) => point.failing);
  const series: Series[] = [
    { label: 'Usable', kind: 'main', values: points.map(({ usable }) => usable) },
    ...(!compact && failing.some(Boolean) ? [{ label: 'Failing', kind: 'failure', values: failing } as const] : []),
    { label: 'Registered', kind: 'reference', values: points.map(({ instances }) => instances) },
  ];
  return (
    <Plot
      title="Usable instances"
      layout={compact ? 'compact' : 'section'}
      data={{ times, series, unit }}
      period={{ startMs: compact ? Math.max(endMs - periodMs, Math.min(...allTimes)) : endMs - periodMs, endMs }}
      markers={changes.map(markerOf).reverse()}
      shaded={incidentAtMs === undefined ? [] : [{ startMs: incidentAtMs, endMs: Number.POSITIVE_INFINITY }]}
    />
  );
}

function markerOf(change: ChangeEntry): Marker {
  const { id, atMs, summary, undoneBy, reason } = change;
  return {
    key: id,
    atMs,
    symbol: <Icon name={lookOf(change).icon} />,
    title: undoneBy ? `${summary} (undone)` : summary,
    detail: `${authorOf(change)}${quoted(reason)}`,
    href: changeHref(change),
  };
}
