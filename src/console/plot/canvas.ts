/**
 * Draws a plot's axes and lines with uPlot. This module is loaded on demand. It imports only types from the console,
 * because shared code would split the first view's script into more requests.
 */
import './valid-language.js';
import uPlot from 'uplot';
import type { Columns, Period, Series, ValueAxis } from './model.js';

export interface Drawing {
  readonly columns: Columns;
  readonly time: Period;
  readonly value: ValueAxis;
  readonly labels: readonly string[];
}

const [second, minute, hour, day] = [1_000, 60_000, 3_600_000, 86_400_000];
/** An upper bound for the characters of a time label, in pixels. */
const characterWidth = 7;
const tickIntervals = [
  ...[1, 2, 5, 10, 15, 30].map((count) => count * second),
  ...[1, 2, 5, 10, 15, 30].map((count) => count * minute),
  ...[1, 2, 3, 6, 12].map((count) => count * hour),
  ...[1, 2, 7, 15, 30, 90, 365].map((count) => count * day),
];

export class PlotCanvas {
  private readonly plot: uPlot;
  private readonly themeObserver = new MutationObserver(() => this.repaint());
  private readonly systemTheme = matchMedia('(prefers-color-scheme: dark)');

  /**
   * @param host the element to fill
   * @param area the part of it that has the lines. The axes take the rest.
   */
  constructor(
    private readonly host: HTMLElement,
    area: HTMLElement,
    kinds: readonly Series['kind'][],
    private drawing: Drawing,
  ) {
    const axis: uPlot.Axis = {
      font: `11px ${getComputedStyle(host).fontFamily}`,
      stroke: () => this.color('var(--ink-3)'),
      grid: { width: 1, stroke: () => this.color('var(--plot-grid)') },
      ticks: { show: false },
    };
    const options: uPlot.Options = {
      ...this.size,
      ms: 1,
      padding: [() => area.offsetTop, () => host.clientWidth - area.offsetLeft - area.offsetWidth, 0, 0],
      // uPlot's own cursor supports neither touch nor the keyboard.
      cursor: { show: false },
      legend: { show: false },
      scales: {
        x: { range: () => [this.drawing.time.startMs, this.drawing.time.endMs] },
        y: { range: () => [this.drawing.value.bottom, this.drawing.value.top] },
      },
      axes: [
        {
          ...axis,
          size: () => host.clientHeight - area.offsetTop - area.offsetHeight,
          gap: 8,
          // Short periods have seconds in their labels.
          space: (_plot, _axis, min, max) => Math.max(max - min < 6 * minute ? 56 : 42, area.offsetWidth / 12),
          incrs: tickIntervals,
          values: (_plot, ticks, _axis, _space, intervalMs) =>
            ticks.map((atMs) => {
              const label = timeLabel(atMs, intervalMs);
              const { startMs, endMs } = this.drawing.time;
              const center = area.offsetLeft + (area.offsetWidth * (atMs - startMs)) / (endMs - startMs);
              // The canvas would cut off a label at its edge.
              return center + (label.length * characterWidth) / 2 > host.clientWidth ? null : label;
            }),
        },
        {
          ...axis,
          size: () => area.offsetLeft,
          splits: () => [...this.drawing.value.ticks],
          values: () => [...this.drawing.labels],
        },
      ],
      series: [{}, ...kinds.map((kind) => this.lineOf(kind))],
    };
    this.plot = new uPlot(options, drawing.columns, host);
    this.themeObserver.observe(document.documentElement, { attributeFilter: ['data-theme'] });
    this.systemTheme.addEventListener('change', this.repaint);
  }

  update(drawing: Drawing): void {
    this.drawing = drawing;
    this.plot.setSize(this.size);
    this.plot.setData(drawing.columns);
  }

  destroy(): void {
    this.themeObserver.disconnect();
    this.systemTheme.removeEventListener('change', this.repaint);
    this.plot.destroy();
  }

  private readonly repaint = () => this.plot.redraw(false);

  private get size() {
    return { width: this.host.clientWidth, height: this.host.clientHeight };
  }

  private lineOf(kind: Series['kind']): uPlot.Series {
    const color = `var(--plot-${kind})`;
    const line = { stroke: () => this.color(color), points: { show: false } };
    if (kind === 'reference') return { ...line, width: 1.5, dash: [4 * devicePixelRatio, 4 * devicePixelRatio] };
    if (kind === 'failure') return { ...line, width: 1.5 };
    return { ...line, width: 2, fill: () => this.color(`color-mix(in srgb, ${color} 14%, var(--page))`) };
  }

  /** A canvas understands neither `var()` nor `light-dark()`, so an element resolves them. */
  private color(css: string): string {
    this.host.style.color = css;
    return getComputedStyle(this.host).color;
  }
}

function timeLabel(atMs: number, intervalMs: number): string {
  const date = new Date(atMs);
  const time = date.toTimeString().slice(0, intervalMs < minute ? 8 : 5);
  return intervalMs >= day || time === '00:00' ? uPlot.fmtDate('{D} {MMM}')(date) : time;
}
