/** A consumer that polls several members is known to each of them. Only its latest poll counts. */

export interface PollStamp {
  /** The poller's ID. */
  readonly id: string;
  /** Time since the poll arrived. Unlike a timestamp, this needs no synchronized clocks. */
  readonly ageMs: number;
}

/** A poller as one member reports it. */
export interface PollRow<State> {
  readonly poll: PollStamp;
  /** Undefined if the consumer has left or expired. */
  readonly state?: State | undefined;
}

/** Keeps the latest row of each poller, and all rows that are not from polls. */
export function latestPolls<Row extends { readonly poll?: PollStamp }>(rows: readonly Row[]): Row[] {
  const latest = new Map<string, PollStamp>();
  for (const { poll } of rows)
    if (poll && poll.ageMs < (latest.get(poll.id)?.ageMs ?? Number.POSITIVE_INFINITY)) latest.set(poll.id, poll);
  return rows.filter(({ poll }) => !poll || latest.get(poll.id) === poll);
}

/** Returns the state of each listed poller. */
export function listedStates<State>(rows: readonly PollRow<State>[]): State[] {
  return latestPolls(rows).flatMap(({ state }) => (state === undefined ? [] : [state]));
}
