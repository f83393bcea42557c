import { useLayoutEffect, useRef, useState } from 'preact/hooks';

/** The number of extra rows to render above and below the viewport. */
const spareRows = 2;

/**
 * Virtual scrolling: returns the range of equal-height rows that are visible in `port`. Returns all rows unless
 * `virtual` is set.
 */
export function useRowWindow(total: number, virtual: boolean) {
  const port = useRef<HTMLElement>(null);
  const [top, setTop] = useState(0);
  const [rowHeight, setRowHeight] = useState(36);
  const [portHeight, setPortHeight] = useState(0);

  useLayoutEffect(() => {
    const element = port.current;
    if (!element || !virtual) return;
    const measure = () => {
      setRowHeight(Number.parseFloat(getComputedStyle(element).getPropertyValue('--row')));
      setPortHeight(element.clientHeight);
    };
    measure();
    const observer = new ResizeObserver(measure);
    observer.observe(element);
    return () => observer.disconnect();
  }, [virtual]);

  const inSight = Math.ceil(portHeight / rowHeight);
  const onScroll = () => setTop(Math.floor((port.current?.scrollTop ?? 0) / rowHeight));
  /** Scrolls just far enough to show the row below the table header. */
  const reveal = (index: number) => {
    const element = port.current;
    if (!element || !virtual || (index === 0 && top === 0)) return;
    const least = (index + 2) * rowHeight - element.clientHeight;
    element.scrollTop = Math.min(index * rowHeight, Math.max(element.scrollTop, least));
    onScroll();
  };
  const first = virtual ? Math.max(0, Math.min(top, total - inSight) - spareRows) : 0;
  const end = virtual ? Math.min(total, top + inSight + spareRows) : total;
  return { port, first, end, rowHeight, page: virtual ? inSight - 2 : 10, onScroll, reveal };
}
