import { present } from '../../../src/base/assert.js';
import type { Random } from '../../../src/base/random.js';
import { type Acl, OPEN_ACL } from '../../../src/core/model/znode-acl.js';
import { type Call, Mode } from './calls.js';

const entry = (scheme: string, id: string, permissions = 31) => ({ permissions, scheme, id });
const acls: readonly Acl[] = [
  [],
  [entry('auth', '')],
  [entry('auth', ''), entry('world', 'anyone', 1)],
  [entry('world', 'anyone', 19), entry('world', 'anyone', 19)],
  [entry('world', 'anyone', 28)],
  [entry('world', 'somebody')],
  [entry('ip', '127.0.0.0/8')],
  [entry('ip', '127.0.0.2'), entry('ip', '127.0.0.1', 17)],
  [entry('ip', '127.0.0.1/33')],
  [entry('digest', 'nameless')],
  [entry('other', 'x')],
];
const oddEndings = [
  '/',
  '//a',
  '/.',
  '/..',
  '/../a',
  '/...',
  '/a\0',
  '/\x01',
  '/\x7f',
  '/\x85',
  '/😀',
  '/\ufff0',
  '/a b',
];

/** Generates requests on a few paths under one node, so that they collide. */
export class RandomCalls {
  constructor(
    readonly random: Random,
    private readonly top: string,
  ) {}

  pick<T>(items: readonly T[]): T {
    return present(items.map((item) => ({ item }))[Math.floor(this.random() * items.length)], 'the list is not empty')
      .item;
  }

  some<T>(max: number, make: () => T): T[] {
    return Array.from({ length: 1 + Math.floor(this.random() * max) }, make);
  }

  path(): string {
    const name = () => this.pick(['/a', '/a', '/b', '/é']);
    return this.top + Array.from({ length: this.pick([1, 1, 1, 2, 2, 3]) }, name).join('');
  }

  /**
   * Returns a burst of requests that ends at any setAcl, because ZooKeeper checks writes against the old ACL while a
   * setAcl is in flight.
   */
  burst(): Call[] {
    const calls = this.some(6, () => this.next());
    const last = calls.findIndex(({ op }) => op === 'setAcl');
    return last < 0 ? calls : calls.slice(0, last + 1);
  }

  private next(): Call {
    const path = this.random() < 0.1 ? this.top : this.anyPath();
    const watch = this.random() < 0.7;
    return this.pick<() => Call>([
      ...Array.from({ length: 6 }, () => () => this.write(true)),
      () => this.multi(),
      () => ({ op: 'setAcl', path: this.anyPath(), acl: this.acl(0.4), version: this.version() }),
      () => ({ op: this.pick(['exists', 'getData'] as const), path, watch }),
      () => ({ op: this.pick(['getChildren', 'getChildren2'] as const), path, watch }),
      () => ({ op: this.pick(['getAcl', 'getAllChildrenNumber', 'getEphemerals', 'whoAmI'] as const), path }),
      // checkWatches is omitted, because ZooKeeper 3.8.0 evaluates it against the watches of all clients.
      () => ({ op: 'removeWatches', path, mode: this.pick([1, 2, 3]) }),
      () => ({
        op: 'multiRead',
        parts: this.some(3, () => ({ op: this.pick(['getData', 'getChildren'] as const), path: this.path() })),
      }),
    ])();
  }

  /**
   * Returns a multi that ends with a real change, because a multi without changes consumes a zxid only in ZooKeeper.
   */
  private multi(): Call {
    const check = (): Call => ({ op: 'check', path: this.anyPath(), version: this.version() });
    const parts = this.some(3, () => (this.random() < 0.2 ? check() : this.write(false)));
    return { op: 'multi', parts: [...parts, { op: 'setData', path: this.top }] };
  }

  /**
   * @param mayContradict allows a create mode that does not match its operation. No client sends that, and ZooKeeper
   * checks it only partly within a multi.
   */
  private write(mayContradict: boolean): Call {
    const path = this.anyPath();
    const data = this.pick([null, '', 'one', 'another']);
    const create = { path, data, ...(this.random() < 0.15 && { acl: this.acl(1) }) };
    return this.pick<Call>([
      { op: 'create', ...create },
      { op: 'create2', ...create, mode: this.pick([0, 0, 1, 1, 2, 3, mayContradict ? 5 : 0, 9]) },
      this.pick<Call>([
        { op: 'createContainer', ...create, mode: Mode.container },
        {
          op: 'createTtl',
          ...create,
          mode: this.pick([mayContradict ? 0 : 6, 5, 5, 6]),
          ttlMs: this.pick([0, 3_600_000, 3_600_000]),
        },
      ]),
      { op: 'setData', path, data, version: this.version() },
      { op: 'delete', path, version: this.version() },
      { op: 'delete', path },
    ]);
  }

  private anyPath(): string {
    return this.random() < 0.08 ? this.pick([this.top, this.path()]) + this.pick(oddEndings) : this.path();
  }

  private acl(chance: number): Acl {
    return this.random() < chance ? this.pick(acls) : OPEN_ACL;
  }

  private version(): number {
    return this.pick([-1, -1, 0, 1]);
  }
}
