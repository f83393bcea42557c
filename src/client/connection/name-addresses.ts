/**
 * The addresses of one configured host name, which may have one for each member. A connection uses the first address that
 * accepts it, even if that member hangs or is cut off. So failover treats the name as several endpoints, or slots, each of
 * which tries another address first.
 */
import { isIPv6 } from 'node:net';

/** Returns the result of a lookup in the order in which to try it. */
export type Arrange = <Found>(found: readonly Found[], ipOf: (each: Found) => string) => Found[];

export const asResolved: Arrange = (found) => [...found];

/** More than a cluster has voters. A name with further addresses probably leads to load balancers. */
const maxSlots = 9;

export class NameAddresses {
  /** Each address keeps its place, although resolvers rotate their results. A member may have one address of each family. */
  private readonly families = { v4: [] as string[], v6: [] as string[] };
  private slots = 1;

  /** @param onSlot called once for each slot after the first, when a lookup shows that it is needed */
  constructor(private readonly onSlot: (slot: number) => void) {}

  arrangeFor(slot: number): Arrange {
    return (found, ipOf) => {
      const ips = found.map(ipOf);
      this.update(ips);
      const taken = { v4: slot, v6: slot };
      // The families alternate as the resolver chose.
      return found.map((each) => {
        const family = familyOf(ipOf(each));
        const order = this.families[family];
        return found[ips.indexOf(order[taken[family]++ % order.length] ?? '')] ?? each;
      });
    };
  }

  private update(ips: readonly string[]): void {
    for (const family of ['v4', 'v6'] as const) {
      const current = [...new Set(ips.filter((ip) => familyOf(ip) === family))];
      const before = this.families[family];
      const added = current.filter((ip) => !before.includes(ip));
      const kept = before.flatMap((ip) => (current.includes(ip) ? ip : (added.shift() ?? [])));
      this.families[family] = [...kept, ...added];
      while (this.slots < Math.min(current.length, maxSlots)) this.onSlot(this.slots++);
    }
  }
}

function familyOf(ip: string): 'v4' | 'v6' {
  return isIPv6(ip) ? 'v6' : 'v4';
}
