/** What some grants allow together. */
import type { Key } from '../../base/ids.js';
import { type Interval, RangeSet } from '../../base/range-set.js';
import { ABOVE_ALL_KEYS, prefixEnd, RESERVED_BOUND, RESERVED_ROOT, upperBound } from '../../base/ranges.js';
import { CONFIG_ROOT } from './config-keys.js';
import { allNames, allowedBy, type Grant, type NamedGrant, type Names, type Need } from './grant.js';
import { REGISTRY_ROOT } from './registry-keys.js';

const none = new RangeSet([]);
const everything: Interval = ['', ABOVE_ALL_KEYS];
export const unreserved = new RangeSet([
  ['', RESERVED_ROOT],
  [RESERVED_BOUND, ABOVE_ALL_KEYS],
]);
/** Documents and instances as raw keys. */
const VIEWS = 'views';

/** Never changes: what was found out about one stays true. */
export class Rights {
  static readonly all = new Rights(true, new Map());
  static readonly none = new Rights(false, new Map());

  /** Asked with every call of etcd's API. */
  private readonly readable: RangeSet;
  private readonly writable: RangeSet;

  /** @param sets names by `kind verb`; of a kind without names, all of them */
  private constructor(
    readonly isAdmin: boolean,
    private readonly sets: ReadonlyMap<string, RangeSet>,
  ) {
    this.readable = this.set('key read');
    this.writable = this.set('key write');
  }

  /** @param isNamed they are a user's */
  static of(grants: readonly Grant[], isNamed: boolean): Rights {
    if (grants.some(({ kind }) => kind === 'admin')) return Rights.all;
    const lists = new Map<string, Interval[]>();
    const add = (name: string, interval: Interval): void => {
      if (!lists.get(name)?.push(interval)) lists.set(name, [interval]);
    };
    for (const grant of grants) {
      if (!('verb' in grant)) add(grant.kind, everything);
      else for (const verb of allowedBy(grant)) add(`${grant.kind} ${verb}`, intervalOf(grant));
      if (grant.kind === 'config' || grant.kind === 'service') add(VIEWS, viewOf(grant));
    }
    if (isNamed || grants.length > 0) add('status', everything);
    if (isNamed || grants.some(letsWrite)) add('lease', everything);
    return new Rights(false, new Map([...lists].map(([name, list]) => [name, new RangeSet(list)])));
  }

  union(other: Rights): Rights {
    if (this.isAdmin || other.isAdmin) return Rights.all;
    return this.joined(other, (a, b) => a.union(b));
  }

  intersection(other: Rights): Rights {
    if (this.isAdmin || other.isAdmin) return this.isAdmin ? other : this;
    return this.joined(other, (a, b) => a.intersection(b));
  }

  equals(other: Rights): boolean {
    return this.isAdmin === other.isAdmin && JSON.stringify([...this.sets]) === JSON.stringify([...other.sets]);
  }

  allows(need: Need): boolean {
    if (this.isAdmin) return true;
    if (!('verb' in need)) return this.set(need.kind).has('');
    if (need.some) return this.set(`${need.kind} ${need.verb}`).overlaps(...intervalOf(need));
    if (need.kind !== 'key') return this.set(`${need.kind} ${need.verb}`).covers(...intervalOf(need));
    return (need.verb === 'write' || this.reads(need)) && (need.verb === 'read' || this.writes(need));
  }

  /** Whether they allow it for a name for which `before` do not. */
  exceed(before: Rights, need: NamedGrant): boolean {
    const all = new RangeSet([intervalOf(need)]);
    const namesOf = (rights: Rights) =>
      rights.isAdmin ? all : rights.set(`${need.kind} ${need.verb}`).intersection(all);
    const had = namesOf(before);
    return JSON.stringify(had.union(namesOf(this))) !== JSON.stringify(had);
  }

  /** What allows() says of writing one key. Every member asks it for every put. */
  writesKey(key: Key): boolean {
    return this.isAdmin || (!key.startsWith(RESERVED_ROOT) && this.writable.has(key));
  }

  /** Undefined: it is allowed. */
  lacks(need: Need): Need | undefined {
    return this.allows(need) ? undefined : need;
  }

  /** The range may be read, if at all, without what lies under the reserved root: "all keys" opens no documents. */
  hidesReserved({ key, end }: Names): boolean {
    if (this.isAdmin || end === undefined) return false;
    return key < RESERVED_BOUND && upperBound(key, end) > RESERVED_ROOT && !isReserved(key, end);
  }

  /** The keys that may be read, documents and instances among them. */
  get readableKeys(): RangeSet {
    return this.isAdmin ? new RangeSet([everything]) : this.readable.intersection(unreserved).union(this.set(VIEWS));
  }

  private reads({ key, end }: Names): boolean {
    return covers(isReserved(key, end) ? this.set(VIEWS) : this.readable, key, end);
  }

  private writes({ key, end }: Names): boolean {
    return !isReserved(key, end) && covers(this.writable, key, end);
  }

  private set(name: string): RangeSet {
    return this.sets.get(name) ?? none;
  }

  private joined(other: Rights, join: (a: RangeSet, b: RangeSet) => RangeSet): Rights {
    const names = [...new Set([...this.sets.keys(), ...other.sets.keys()])];
    return new Rights(false, new Map(names.map((name) => [name, join(this.set(name), other.set(name))])));
  }
}

function covers(set: RangeSet, key: Key, end: Key | undefined): boolean {
  return end === undefined ? set.has(key) : set.covers(key || allNames.key, upperBound(key, end));
}

/** All of the range. */
function isReserved(key: Key, end: Key | undefined): boolean {
  return key.startsWith(RESERVED_ROOT) && upperBound(key, end) <= RESERVED_BOUND;
}

function intervalOf({ key, end }: Names): Interval {
  return [key, upperBound(key, end)];
}

function viewOf({ kind, key, end }: NamedGrant): Interval {
  const root = kind === 'config' ? CONFIG_ROOT : REGISTRY_ROOT;
  const below = (prefix: string): Interval => [prefix, prefixEnd(prefix as Key)];
  if (end !== undefined) return below(key === allNames.key ? root : root + key);
  return kind === 'config' ? intervalOf({ key: (root + key) as Key }) : below(`${root}${key}/`);
}

function letsWrite(grant: Grant): boolean {
  if (!('verb' in grant)) return grant.kind === 'session';
  return allowedBy(grant).some((verb) => verb === 'write' || verb === 'register');
}
