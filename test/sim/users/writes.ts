/** Writes, each with the permissions that the manual says it needs. */
import type { LeaseId } from '../../../src/base/ids.js';
import { int64OfLease } from '../../../src/protocols/etcd/int64.js';
import { kvService, leaseService } from '../../../src/wire/proto/gen/etcd.js';
import { BulkAction } from '../../../src/wire/proto/gen/quorate/v1/BulkAction.js';
import { bulkService, configService, registryService } from '../../../src/wire/proto/gen/quorate.js';
import type { World } from '../world.js';
import type { Caller } from './caller.js';
import type { Dice } from './dice.js';

/** For this long, all callers share the same request ID and bulk stream name. */
const sharedIdMs = 400;
/** Keep-alives are synchronized and use one API per run, so that those of several callers share a command. */
const beatMs = 200;

export class Writes {
  /** The newest leases. All callers use them, regardless of who created them. */
  private leases: LeaseId[] = [];
  private granted = 0;
  private readonly renewsNatively: boolean;
  private readonly labels = new Set<string>();

  constructor(
    private readonly world: World,
    private readonly dice: Dice,
  ) {
    this.renewsNatively = dice.chance(0.6);
  }

  any(caller: Caller): void {
    const { put, deleteRange, txn, publish, register, deregister, lease, keepAlive, bulk } = this;
    const kinds = [
      put,
      put,
      put,
      put,
      deleteRange,
      txn,
      publish,
      publish,
      register,
      deregister,
      lease,
      keepAlive,
      bulk,
    ];
    this.dice.pick(kinds).call(this, caller);
  }

  /** Makes a write that triggers watch events. */
  news(caller: Caller): void {
    this.dice.pick([this.put, this.publish, this.register]).call(this, caller);
  }

  /**
   * Attaches an owner's keys to a lease, then one that the owner may not be allowed to write. Random writes rarely do
   * that.
   */
  shareLease(owner: () => Caller, other: Caller): void {
    const { namespace } = this.dice.place();
    this.grant(owner(), (lease) => {
      const hang = (caller: Caller, key: string): void =>
        caller.write(
          kvService.put,
          { ...putOf(key, caller.tag), lease: int64OfLease(lease) },
          { needs: [`key write ${key}`], lease },
        );
      for (const name of ['x', 'y', 'x']) hang(owner(), `${namespace}/${name}`);
      hang(other, 'elsewhere');
      hang(owner(), `${namespace}/x`);
    });
  }

  private put(caller: Caller): void {
    const { path } = this.dice.place();
    const [lease, prev_kv] = [this.someLease(), this.dice.chance(0.2)];
    const request = { ...putOf(path, caller.tag), prev_kv, lease: lease ? int64OfLease(lease) : 0 };
    caller.write(kvService.put, request, { needs: [`key ${prev_kv ? 'readwrite' : 'write'} ${path}`], lease });
  }

  private deleteRange(caller: Caller): void {
    const { path } = this.dice.place();
    const label = path + caller.tag;
    const request = { key: Buffer.from(path), range_end: Buffer.from(label) };
    caller.write(kvService.deleteRange, request, { needs: [`key write ${path}*`], label });
  }

  private txn(caller: Caller): void {
    const [compared, then, otherwise] = [this.dice.place().path, this.dice.place().path, this.dice.place().path];
    const request = {
      compare: [{ key: Buffer.from(compared), version: 0 }],
      success: [{ request_put: putOf(then, caller.tag) }],
      failure: [{ request_put: putOf(otherwise, caller.tag) }],
    };
    const needs = [`key read ${compared}`, `key write ${then}`, `key write ${otherwise}`];
    caller.write(kvService.txn, request, { needs });
  }

  private publish(caller: Caller): void {
    const [one, other] = [this.dice.place(), this.dice.place()];
    const places = one.path === other.path || this.dice.chance(0.7) ? [one] : [one, other];
    const put = { value: Buffer.from(caller.tag) };
    const request = {
      changes: places.map(({ namespace, name }) => ({ namespace, key: name, put })),
      comment: caller.tag,
      requestId: this.dice.chance(0.7) ? this.sharedId('request') : '',
    };
    caller.write(configService.publish, request, { needs: places.map(({ path }) => `config write ${path}`) });
  }

  private register(caller: Caller): void {
    const { namespace, name, path } = this.dice.place();
    const lease = this.someLease();
    const instance = { namespace, service: name, id: 'i', address: '192.0.2.1', port: 80, zone: caller.tag };
    const request = { instance, requestId: caller.tag, ...(lease ? { lease } : { ttlMs: 1_500 }) };
    caller.write(registryService.register, request, { needs: [`service register ${path}`], lease });
  }

  private deregister(caller: Caller): void {
    const { namespace, name, path } = this.dice.place();
    const request = { namespace, service: name, id: 'i', requestId: caller.tag };
    caller.write(registryService.deregister, request, { needs: [`service register ${path}`] });
  }

  private lease(caller: Caller): void {
    const old = this.dice.chance(0.4) ? this.claim('leaseRevoke') : undefined;
    if (old) {
      caller.write(leaseService.leaseRevoke, { ID: int64OfLease(old.lease) }, { needs: ['lease'], ...old });
      return;
    }
    this.grant(caller, (id) => {
      this.leases = [id, ...this.leases].slice(0, 2);
    });
  }

  private grant(caller: Caller, done: (lease: LeaseId) => void): void {
    const id = `abc0${++this.granted}` as LeaseId;
    const demand = { needs: ['lease'], label: `leaseGrant ${id}` };
    caller.write(leaseService.leaseGrant, { ID: int64OfLease(id), TTL: 2 }, demand, () => done(id));
  }

  private keepAlive(caller: Caller): void {
    const claimed = this.claim('leaseKeepAlive');
    if (!claimed) return;
    const { lease, label } = claimed;
    const method = this.renewsNatively ? registryService.keepAlive : leaseService.leaseKeepAlive;
    const stream = caller.stream<object, object>(method, 'lease', this.dice.between(1_000, 3_000));
    const renew = (): void => {
      stream.send({ lease, ID: int64OfLease(lease) }, { [label]: { needs: ['lease'], lease } });
      stream.after((Math.round(this.world.now / beatMs) + 1) * beatMs - this.world.now, renew);
    };
    renew();
  }

  /** Sends each packet as the first of a stream whose name other callers use too. */
  private bulk(caller: Caller): void {
    const stream = caller.stream(bulkService.write, 'lease', this.dice.between(200, 2_000));
    const send = (number: number): void => {
      const { namespace, name, path } = this.dice.place();
      const [value, comment] = [`${caller.tag}.${number}k`, `${caller.tag}.${number}d`];
      const operations = [putOf(path, value), { action: BulkAction.PUBLISH, namespace, ...putOf(name, comment) }];
      stream.send(
        { stream: this.sharedId('stream'), first: 1, comment, operations },
        {
          [`packet ${value}`]: { needs: ['lease'] },
          [value]: { needs: [`key write ${path}`] },
          [comment]: { needs: [`config write ${path}`] },
        },
      );
      stream.after(this.dice.between(100, 1_000), () => send(number + 1));
    };
    send(1);
  }

  private someLease(): LeaseId | undefined {
    return this.dice.chance(0.7) ? this.dice.any(this.leases) : undefined;
  }

  /** These commands can be identified only by their lease, so only one call may send each. */
  private claim(kind: 'leaseRevoke' | 'leaseKeepAlive'): { lease: LeaseId; label: string } | undefined {
    const lease = this.leases.findLast((id) => !this.labels.has(`${kind} ${id}`));
    if (!lease) return undefined;
    const label = `${kind} ${lease}`;
    this.labels.add(label);
    return { lease, label };
  }

  private sharedId(kind: string): string {
    return `shared-${kind}-${Math.floor(this.world.now / sharedIdMs)}`;
  }
}

function putOf(key: string, value: string): { key: Buffer; value: Buffer } {
  return { key: Buffer.from(key), value: Buffer.from(value) };
}
