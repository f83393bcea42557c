import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import type { Drawing, PlotCanvas } from './canvas.js';
import type { Series } from './model.js';

/** Loads the canvas, and redraws it after every render and resize. The caller attaches `host` and `area`. */
export function useCanvas(series: readonly Series[], drawing: Drawing) {
  const host = useRef<HTMLDivElement>(null);
  const area = useRef<HTMLDivElement>(null);
  const canvas = useRef<PlotCanvas | undefined>(undefined);
  const [{ Canvas, hasFailed }, setLoaded] = useState<{ Canvas?: typeof PlotCanvas; hasFailed?: boolean }>({});
  const [areaSize, setAreaSize] = useState<DOMRectReadOnly>();
  const kinds = series.map(({ kind }) => kind);

  useLayoutEffect(() => {
    import('./canvas.js').then(
      (module) => setLoaded({ Canvas: module.PlotCanvas }),
      () => setLoaded({ hasFailed: true }),
    );
    const observer = new ResizeObserver(([entry]) => setAreaSize(entry?.contentRect));
    if (area.current) observer.observe(area.current);
    return () => observer.disconnect();
  }, []);

  useLayoutEffect(() => {
    if (!Canvas || !host.current || !area.current) return;
    const created = new Canvas(host.current, area.current, kinds, drawing);
    canvas.current = created;
    return () => created.destroy();
  }, [Canvas, kinds.join()]);

  useLayoutEffect(() => canvas.current?.update(drawing));

  return { host, area, areaWidth: areaSize?.width ?? 0, hasFailed };
}
