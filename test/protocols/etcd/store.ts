import { until } from '../../support/until.js';

/** A key-value store that speaks etcd's API, as the comparisons see it. */
export interface Store {
  readonly name: string;
  /** host:port of every member. */
  readonly endpoints: readonly string[];
  /** The members' pids, in the same order. */
  readonly pids: readonly number[];
  /** The tail of its processes' output. */
  readonly output: string;
  stop(): Promise<void>;
}

/** Runs `use` and then stops the store, even on failure. */
export async function withStore<T>(starting: Promise<Store>, use: (store: Store) => Promise<T>): Promise<T> {
  const store = await starting;
  return use(store).finally(() => store.stop());
}

/** Like `Promise.all`, but fails only when all runs have ended, so that each can stop its stores. */
export async function allFinished<T>(runs: readonly Promise<T>[]): Promise<T[]> {
  await Promise.allSettled(runs);
  return Promise.all(runs);
}

/** Returns the pid of the leader. */
export function leaderPid({ endpoints, pids }: Store): Promise<number> {
  return until('a member leads', async () => pids[(await Promise.all(endpoints.map(leads))).indexOf(true)]);
}

async function leads(endpoint: string): Promise<boolean> {
  const response = await fetch(`http://${endpoint}/v3/maintenance/status`, { method: 'POST' });
  const { header, leader } = (await response.json()) as { header: { member_id: string }; leader?: string };
  return header.member_id === leader;
}
