/** Records watches of the npm client etcd3. */
import type { Etcd3, IWatchResponse, Watcher } from 'etcd3';

export interface SeenEvent {
  readonly revision: number;
  readonly key: string;
  /** Undefined for a deletion. */
  readonly value: string | undefined;
}

/** A prefix watch with all the events that it has received. */
export class SeenWatch {
  readonly events: SeenEvent[] = [];
  readonly failures: Error[] = [];
  /** The members that the watch has been connected to, in order. */
  readonly members: string[] = [];
  readonly watcher: Watcher;

  constructor(client: Etcd3, prefix: string, startRevision?: string) {
    const builder = client.watch().prefix(prefix);
    this.watcher = (startRevision === undefined ? builder : builder.startRevision(startRevision)).watcher();
    this.watcher.on('connected', ({ header }) => this.members.push(header.member_id));
    this.watcher.on('data', ({ events }) => this.events.push(...eventsOf(events)));
    this.watcher.on('error', (error) => this.failures.push(error));
  }

  get lastRevision(): number {
    return this.events.at(-1)?.revision ?? 0;
  }
}

function eventsOf(events: IWatchResponse['events']): SeenEvent[] {
  return events.map(({ type, kv }) => ({
    revision: Number(kv.mod_revision),
    key: kv.key.toString(),
    value: type === 'Put' ? kv.value.toString() : undefined,
  }));
}
