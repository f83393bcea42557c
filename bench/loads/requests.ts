/** The benchmark's pre-encoded requests, each with a check for its response. Both stores get the same ones. */

import { kvService, type PutRequestIn, type RangeRequestIn, type TxnRequestIn } from '../../src/wire/proto/gen/etcd.js';
import {
  _etcdserverpb_Compare_CompareResult as CompareResult,
  _etcdserverpb_Compare_CompareTarget as CompareTarget,
} from '../../src/wire/proto/gen/etcdserverpb/Compare.js';
import { prefixed } from '../driver/frames.js';
import { checkPut, checkRange, checkTxn, checkWrite, type Expected } from './responses.js';

export interface Request {
  readonly path: string;
  /** The encoded message, including gRPC's prefix. */
  readonly message: Buffer;
  /** Whether the request increments the revision. */
  readonly writes: boolean;
  /**
   * Validates a response. `acknowledged` is the highest revision acknowledged before the request was sent.
   * @returns the response's revision
   * @throws Error if the response is wrong
   */
  check(bytes: Buffer, start: number, end: number, acknowledged: number): number;
}

/** A set of keys, each with the one value that is ever written to it, so that every read can be checked. */
export class Pairs {
  readonly all: readonly Expected[];

  constructor(
    readonly count: number,
    valueBytes: number,
    prefix = 'bench/',
  ) {
    this.all = Array.from({ length: count }, (_, n) => {
      const digits = String(n).padStart(8, '0');
      return { key: Buffer.from(prefix + digits), value: Buffer.alloc(valueBytes, `${digits}.`) };
    });
  }

  puts(): Request[] {
    return this.all.map(({ key, value }) => put(key, value));
  }

  gets(serializable: boolean): Request[] {
    return this.all.map((pair) => range({ key: pair.key, serializable }, [pair]));
  }

  /** Returns range requests for `length` consecutive keys, starting at every `step`-th key. */
  ranges(length: number, step = 1): Request[] {
    return this.all.slice(0, this.count - length).flatMap(({ key }, n) => {
      if (n % step !== 0) return [];
      const expected = this.all.slice(n, n + length);
      const end = this.all[n + length]?.key ?? Buffer.alloc(0);
      return range({ key, range_end: end }, expected);
    });
  }

  /** Returns txns that each put `length` consecutive keys. */
  batches(length: number): Request[] {
    return Array.from({ length: Math.ceil(this.count / length) }, (_, n) => {
      const success = this.all.slice(n * length, (n + 1) * length).map((pair) => ({ request_put: pair }));
      const message = prefixed(kvService.txn.request.encode({ success }));
      return { path: kvService.txn.path, message, writes: true, check: checkWrite };
    });
  }

  /** Returns txns that put and read a key if it exists. */
  txns(): Request[] {
    return this.all.map((pair) => {
      const { key, value } = pair;
      const txn: TxnRequestIn = {
        compare: [{ target: CompareTarget.VERSION, result: CompareResult.GREATER, key, version: 0 }],
        success: [{ request_put: { key, value } }, { request_range: { key } }],
      };
      return {
        path: kvService.txn.path,
        message: prefixed(kvService.txn.request.encode(txn)),
        writes: true,
        check: (bytes, start, end, acknowledged) => checkTxn(bytes, start, end, acknowledged, pair),
      };
    });
  }
}

export function put(key: Buffer, value: Buffer): Request {
  const request: PutRequestIn = { key, value };
  return {
    path: kvService.put.path,
    message: prefixed(kvService.put.request.encode(request)),
    writes: true,
    check: checkPut,
  };
}

function range(request: RangeRequestIn, expected: readonly Expected[]): Request {
  return {
    path: kvService.range.path,
    message: prefixed(kvService.range.request.encode(request)),
    writes: false,
    check: (bytes, start, end, acknowledged) =>
      checkRange(bytes, start, end, request.serializable ? 1 : acknowledged, expected),
  };
}
