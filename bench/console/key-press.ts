import { setTimeout as delay } from 'node:timers/promises';
import { median } from '../../test/support/median.js';
import { type Figures, instanceOf, type World } from './world.js';

/** Times are in microseconds. `tts` and `tdur` are thread CPU time. */
interface TraceEvent {
  name: string;
  pid: number;
  tid: number;
  ts: number;
  dur?: number;
  tts?: number;
  tdur?: number;
  args?: { data?: { type?: string } };
}

const twoFramesMs = 33.3;
/** Each key press changes the visible rows. */
const keys = ['197', '542', '863', '731'].flatMap((text) => [...text, 'Backspace', 'Backspace', 'Backspace']);

export async function* keyPress(world: World): Figures {
  yield* typeInto(world, '/services', '2,000 services');
  await world.register((n) => ({ ...instanceOf(n), service: 'large' }));
  yield* typeInto(world, '/services/bench/large', '10,000 instances of one service');
}

async function* typeInto(world: World, path: string, what: string): Figures {
  const page = await world.open(path);
  await page.focus('main [type=search]');
  await world.browser.startTracing(page, {
    categories: ['devtools.timeline', 'disabled-by-default-devtools.timeline'],
  });
  await delay(2000);
  for (const key of keys) {
    await page.keyboard.press(key);
    await delay(200);
  }
  const presses = pressesIn(JSON.parse((await world.browser.stopTracing()).toString()).traceEvents);
  await world.closePages();
  if (presses.length !== keys.length) throw new Error(`the trace has ${presses.length} of ${keys.length} key presses`);
  const [times, work] = [presses.map(({ ms }) => ms), presses.map(({ workMs }) => workMs)];
  yield {
    name: `a key press in the filter of ${what}`,
    value: Math.max(...times),
    limit: twoFramesMs,
    unit: 'ms',
    note: `maximum of ${keys.length}; median ${median(times).toFixed(1)}; CPU time: maximum ${Math.max(...work).toFixed(1)}, median ${median(work).toFixed(1)}`,
  };
}

/**
 * Measures from each keydown until the first frame after its input event is committed to the compositor. The page
 * renders within that event's task.
 */
function pressesIn(trace: TraceEvent[]): { ms: number; workMs: number }[] {
  const events = trace.toSorted((a, b) => a.ts - b.ts);
  const dispatches = (type: string) => (event: TraceEvent) =>
    event.name === 'EventDispatch' && event.args?.data?.type === type;
  const next = (from: TraceEvent, fits: (event: TraceEvent) => boolean) =>
    events.find((event) => event.ts > from.ts && event.pid === from.pid && event.tid === from.tid && fits(event));
  return events.filter(dispatches('keydown')).flatMap((down) => {
    const input = next(down, dispatches('input'));
    const commit = input && next(input, ({ name }) => name === 'Commit');
    if (!commit) return [];
    const { ts, dur = 0, tts = Number.NaN, tdur = 0 } = commit;
    return { ms: (ts + dur - down.ts) / 1000, workMs: (tts + tdur - (down.tts ?? Number.NaN)) / 1000 };
  });
}
