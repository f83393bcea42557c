import { until } from '../../support/until.js';

/** What the comparisons need to know of a key-value store that speaks etcd's API. */
export interface Store {
  readonly name: string;
  /** host:port of every member. */
  readonly endpoints: readonly string[];
  /** Of their processes, in the same order. */
  readonly pids: readonly number[];
  /** The end of what its processes have printed. */
  readonly output: string;
  stop(): Promise<void>;
}

/** Stops the store when it has been used, whatever happens. */
export async function withStore<T>(starting: Promise<Store>, use: (store: Store) => Promise<T>): Promise<T> {
  const store = await starting;
  return use(store).finally(() => store.stop());
}

/** The process of the member that leads. */
export function leaderPid({ endpoints, pids }: Store): Promise<number> {
  return until('a member leads', async () => pids[(await Promise.all(endpoints.map(leads))).indexOf(true)]);
}

async function leads(endpoint: string): Promise<boolean> {
  const response = await fetch(`http://${endpoint}/v3/maintenance/status`, { method: 'POST' });
  const { header, leader } = (await response.json()) as { header: { member_id: string }; leader?: string };
  return header.member_id === leader;
}
