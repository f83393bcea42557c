/** Deficit round robin with new flows first (RFC 8290). The lists are intrusive, so scheduling allocates nothing. */

/** The cost that a flow may dequeue per turn. */
const quantum = 4_096;

export interface Flow<T> {
  /** The cost of the queued commands. 0 if there are none. */
  readonly cost: number;
  /** The cost that the flow may still dequeue in its current turn. The caller subtracts what it dequeues. */
  credit: number;
  /** Whether the flow is in a RoundRobin. `next` is its successor there. */
  listed: boolean;
  next: T | undefined;
}

export class RoundRobin<T extends Flow<T>> {
  private readonly fresh = new FlowList<T>();
  private readonly old = new FlowList<T>();

  /** Adds a flow that has a command to send, unless it is listed already. */
  add(flow: T): void {
    if (flow.listed) return;
    flow.listed = true;
    flow.credit = quantum;
    this.fresh.push(flow);
  }

  /** Returns the flow whose turn it is, or undefined if all are empty. */
  current(): T | undefined {
    for (;;) {
      const list = this.fresh.first ? this.fresh : this.old;
      const flow = list.first;
      if (!flow || (flow.credit > 0 && flow.cost > 0)) return flow;
      list.shift();
      // An emptied flow moves from the list of new flows to the list of old ones. Otherwise one that sends a trickle
      // would always count as new and starve the others.
      if (flow.credit > 0 && list === this.old) flow.listed = false;
      else this.old.push(flow);
      if (flow.credit <= 0) flow.credit += quantum;
    }
  }

  *[Symbol.iterator](): Iterator<T> {
    for (const list of [this.fresh, this.old]) for (let flow = list.first; flow; flow = flow.next) yield flow;
  }
}

class FlowList<T extends Flow<T>> {
  first: T | undefined;
  private last: T | undefined;

  push(flow: T): void {
    flow.next = undefined;
    if (this.last) this.last.next = flow;
    else this.first = flow;
    this.last = flow;
  }

  shift(): void {
    const { first } = this;
    if (!first) return;
    this.first = first.next;
    first.next = undefined;
    if (!this.first) this.last = undefined;
  }
}
