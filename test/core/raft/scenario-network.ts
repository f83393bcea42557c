/** The network of a scripted scenario: in-flight messages, held links and partitions. */
import { assert, present } from '../../../src/base/assert.js';
import type { MemberId } from '../../../src/base/ids.js';
import type { RaftMessage } from '../../../src/core/raft/types.js';
import { ends, idOf } from './scenario-format.js';
import type { SentSnapshot } from './scenario-member.js';

interface Addresses {
  readonly from: MemberId;
  readonly to: MemberId;
}

export class ScenarioNetwork {
  /** Oldest first. */
  messages: RaftMessage[] = [];
  readonly snapshots: SentSnapshot[] = [];
  private readonly held = new Set<string>();
  private groups: readonly (readonly MemberId[])[] | undefined;

  send(message: RaftMessage): void {
    if (!this.isCut(message)) this.messages.push(message);
  }

  /** Removes and returns the oldest message that is not on a held link. */
  next(): RaftMessage | undefined {
    const at = this.messages.findIndex((message) => ![...this.held].some((link) => isOn(link, message)));
    return at < 0 ? undefined : this.messages.splice(at, 1)[0];
  }

  /** Removes messages from a link: all, the first, the last, or those of one kind. */
  take(link: string | undefined, which: string | undefined): readonly RaftMessage[] {
    const taken = this.select(link, which);
    this.messages = this.messages.filter((message) => !taken.includes(message));
    return taken;
  }

  /** Queues duplicates of the selected messages after all other messages. */
  repeat(link: string | undefined, which: string | undefined): void {
    this.messages.push(...this.select(link, which).map((message) => ({ ...message })));
  }

  takeSnapshot(link: string | undefined): SentSnapshot {
    const at = this.snapshots.findIndex((image) => isOn(present(link, 'missing link argument'), image));
    return present(at < 0 ? undefined : this.snapshots.splice(at, 1)[0], 'no such snapshot is in flight');
  }

  hold(link: string | undefined): void {
    this.held.add(present(link, 'missing link argument'));
  }

  release(link: string | undefined): void {
    assert(this.held.delete(present(link, 'missing link argument')), 'the link is not held');
  }

  /** Partitions the members into groups such as `1 | 2 3`. In-flight messages between groups are dropped. */
  partition(groups: string): void {
    this.groups = groups.split('|').map((group) => group.trim().split(/ +/).map(idOf));
    this.messages = this.messages.filter((message) => !this.isCut(message));
  }

  heal(): void {
    this.groups = undefined;
  }

  /** Drops the in-flight messages to and from a member whose process exited. */
  forget(id: MemberId): void {
    this.messages = this.messages.filter(({ from, to }) => from !== id && to !== id);
  }

  isCut({ from, to }: Addresses): boolean {
    const groupOf = (id: MemberId): number | undefined => this.groups?.findIndex((group) => group.includes(id));
    return groupOf(from) !== groupOf(to);
  }

  private select(link: string | undefined, which: string | undefined): readonly RaftMessage[] {
    const all = this.messages.filter((message) => isOn(present(link, 'missing link argument'), message));
    let some = all;
    if (which === 'first') some = all.slice(0, 1);
    else if (which === 'last') some = all.slice(-1);
    else if (which !== undefined) some = all.filter(({ kind }) => kind === which);
    assert(some.length > 0, 'no such message is in flight');
    return some;
  }
}

/** A link is written as `1->2`, and `*` matches any member. */
function isOn(link: string, { from, to }: Addresses): boolean {
  const [one, other] = ends(link);
  return (one === '*' || idOf(one) === from) && (other === '*' || idOf(other) === to);
}
