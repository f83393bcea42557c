/** Runs random sessions on two stores until they differ or the request count is reached. */
import { type record, recorded } from '../recorded.js';
import type { Store } from '../store.js';
import { Wire } from '../wire.js';
import { generate, sessionSeed } from './generator.js';
import { type Connected, type Difference, type Pair, Session } from './session.js';
import { shrink } from './shrink.js';
import { type Step, show } from './steps.js';

/** Steps per session. */
const sessionLength = 300;
const shrinkMs = 60_000;
/** How many consecutive sessions may be retried because the host stalled. */
const maxStalls = 5;
/** How many steps are printed before the one that differs. */
const contextSteps = 15;

export interface FuzzOptions {
  readonly requests: number;
  readonly seed: number;
  /** Runs only this session. */
  readonly session?: number;
  readonly print?: (line: string) => void;
  readonly shrinking?: boolean;
  readonly record?: typeof record;
}

export interface FuzzResult {
  readonly requests: number;
  /** Lines that describe the difference. Empty if there was none. */
  readonly problems: readonly string[];
}

/** The run whose responses are recorded. */
export const recordedRun = { requests: 600, seed: 1 } as const;
const recordingOf = (session: number) => `fuzz-${session}`;

export async function fuzz(etcd: Store | 'recorded', ours: Store, options: FuzzOptions): Promise<FuzzResult> {
  const stores = etcd === 'recorded' ? [ours] : [etcd, ours];
  const first = etcd === 'recorded' ? undefined : connect(etcd);
  const second = connect(ours);
  try {
    const { requests, problems } = await sessions(
      (session) => [first ?? recorded(recordingOf(session)), second],
      options,
    );
    return { requests, problems: problems.length === 0 ? [] : [...problems, ...stores.map(printed)] };
  } catch (error) {
    throw new Error(`the stores could not be compared:\n${stores.map(printed).join('\n')}`, { cause: error });
  } finally {
    for (const wire of [...(first?.wires ?? []), ...second.wires]) wire.close();
  }
}

async function sessions(pairOf: (session: number) => Pair, options: FuzzOptions): Promise<FuzzResult> {
  const { seed, print = () => undefined } = options;
  const only = options.session;
  let requests = 0;
  let stalls = 0;
  for (let session = only ?? 0; requests < options.requests; session++) {
    const length = only === undefined ? Math.min(sessionLength, options.requests - requests) : sessionLength;
    const stores = pairOf(session);
    const { steps, transcript, difference, stalled } = await Session.run(
      stores,
      generate(sessionSeed(seed, session), length),
    );
    stalls = stalled ? stalls + 1 : 0;
    if (stalled && only === undefined && stalls < maxStalls) {
      print(`retrying session ${session}: the host was too slow`);
      session--;
      continue;
    }
    requests += steps.length;
    if (difference) {
      const again = `to reproduce: npm run verify -- etcd-fuzz --seed ${seed} --session ${session}`;
      const found = { steps, difference };
      const short = options.shrinking ? await shrink(stores, found, shrinkMs) : undefined;
      const shortest = short ? ['minimized steps:', ...report(short.steps, short.difference)] : [];
      return { requests, problems: [`session ${session}; ${again}`, ...report(steps, difference), ...shortest] };
    }
    options.record?.(recordingOf(session), transcript);
    if (session % 10 === 9) print(`${requests} requests, no difference`);
    if (only !== undefined) break;
  }
  return { requests, problems: [] };
}

function report(steps: readonly Step[], { step, what, answers }: Difference): string[] {
  const last = steps.slice(Math.max(0, step - contextSteps), step + 1);
  return [...last.map((shown, i) => `  ${step - last.length + 1 + i}: ${show(shown)}`), what, ...answers];
}

/** Returns the tail of a store's log, because events such as elections may explain a difference. */
function printed({ name, output }: Store): string {
  return `${name} printed: ${output.slice(-3_000)}`;
}

function connect({ name, endpoints }: Store): Connected {
  return { name, wires: endpoints.map((endpoint) => new Wire(endpoint)) };
}
