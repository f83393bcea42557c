/** The differences from etcd that docs/compatibility/etcd.md lists, as far as the fuzzer meets them. */
import type { RangeRequestIn, TxnRequestIn } from '../../../../src/wire/proto/gen/etcd.js';
import { type Canonical, entry } from './canonical.js';
import { overlooksDuplicates } from './overlooked.js';
import type { Step } from './steps.js';
import type { Target } from './target.js';
import { startsCompacted } from './watches.js';

/** Seconds by which the rest of a TTL may differ: two clocks, and rounding. */
const ttlTolerance = 3;

interface KnownDifference {
  readonly reason: string;
  readonly applies: (step: Step, path: string, a: Canonical, b: Canonical) => boolean;
}

const known: readonly KnownDifference[] = [
  {
    reason: 'the rest of a TTL is a time',
    applies: (step, path, a, b) =>
      step.kind === 'timeToLive' && path === '/TTL' && Math.abs(ttlOf(a) - ttlOf(b)) <= ttlTolerance,
  },
  {
    reason:
      'requests over 2 MiB: refused by the gRPC library of etcd with its own words; ours measures only what a write would replicate',
    applies: (_step, _path, a) => tooLargeForGrpc.test(textOf(a)),
  },
  {
    reason: 'keys_only: etcd leaves out the leases',
    applies: (step, path, a) => /\/kvs\/\d+\/lease$/.test(path) && 'via' in step && isKeysOnly(step.request, a, path),
  },
  {
    reason: 'a write that is wrong twice: each names another of its faults',
    applies: ({ kind }, _path, a, b) =>
      (kind === 'put' || kind === 'txn') && [a, b].every((answer) => wrongForTheState.test(textOf(answer))),
  },
];

const wrongForTheState = /key not found|lease not found|required revision/;
/** Refused by gRPC itself, before etcd sees it: over 2 MiB. */
const tooLargeForGrpc = /^grpc: received message larger than max/;

/** Whether two answers may differ at this place. */
export function allowed(step: Step, path: string, a: Canonical, b: Canonical): boolean {
  return known.some(({ applies }) => applies(step, path, a, b));
}

/** Whether a step is left out, since it shows nothing but a known difference. */
export function avoided(step: Step, target: Target): boolean {
  if (step.kind === 'txn') return overlooksDuplicates(step.request);
  if (step.kind === 'rangeStream') return sortsWithoutOrder(step.request);
  return step.kind === 'watch' && !!step.request.progress_request && !getsProgress(step.stream, target);
}

/** etcd takes it for key order, and then sorts each message by itself. */
function sortsWithoutOrder({ sort_order, sort_target }: RangeRequestIn): boolean {
  return !sort_order && !!sort_target;
}

/** Neither answers while a watch of the stream begins in the future; nor does etcd without a watch, or with one that a compaction has ended. */
function getsProgress(stream: number, target: Target): boolean {
  const records = target.streams.get(stream)?.records.filter(({ refused }) => !refused) ?? [];
  const live = records.filter(({ canceled }) => canceled === undefined);
  return live.length > 0 && live.every(({ start }) => start <= target.revision) && !records.some(startsCompacted);
}

/** Whether the answer at this path belongs to a range with keys_only. Which branch a txn took is in its answer. */
function isKeysOnly(request: RangeRequestIn & TxnRequestIn, answer: Canonical | undefined, path: string): boolean {
  const [, index, kind = '', rest = ''] = /^\/responses\/(\d+)\/(\w+)(.*)/.exec(path) ?? [];
  if (index === undefined) return request.keys_only === true;
  const operation = (entry(answer, 'succeeded') ? request.success : request.failure)?.[Number(index)];
  const inner = ['responses', index, kind].reduce(entry, answer);
  return isKeysOnly(operation?.request_range ?? operation?.request_txn ?? {}, inner, rest);
}

function ttlOf(answer: Canonical): number {
  return typeof answer === 'object' && 'TTL' in answer ? Number(answer.TTL) : 0;
}

function textOf(answer: Canonical): string {
  return typeof answer === 'object' && 'text' in answer ? String(answer.text) : '';
}
