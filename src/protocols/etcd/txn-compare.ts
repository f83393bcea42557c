/** Converts the comparisons of etcd's Txn requests. */
import type { Compare, CompareTarget } from '../../core/machine/types.js';
import type { Compare as CompareRequest } from '../../wire/proto/gen/etcd.js';
import { leaseIdOf, numberOf } from './int64.js';
import { endOfRequest, keyOfRequest } from './range.js';

const operators = ['equal', 'greater', 'less', 'notEqual'] as const;
const noValue = Buffer.alloc(0);

/**
 * Converts a comparison, with etcd's edge cases. A value of the wrong type for the target counts as zero. An unknown
 * operator is true whenever there is something to compare, and both sides of an unknown target count as equal.
 * @throws QuorateError EmptyKey
 */
export function compareOf(request: CompareRequest): Compare {
  const key = keyOfRequest(request.key);
  const end = endOfRequest(request.range_end);
  const operator = operators[request.result];
  const target = targetOf(request);
  if (operator !== undefined && target !== undefined) return { operator, key, end, target };
  // Express an unknown operator or target as a version comparison with the same outcome. With a value target, the
  // result is true if the key exists (version > 0). With any other target it is constant, because every version is
  // greater than -1.
  if (target?.kind === 'value') return { operator: 'greater', key, end, target: { kind: 'version', value: 0 } };
  const holds = operator === undefined || operator === 'equal';
  return { operator: holds ? 'greater' : 'less', key, end, target: { kind: 'version', value: -1 } };
}

function targetOf(request: CompareRequest): CompareTarget | undefined {
  switch (request.target) {
    case 0:
      return { kind: 'version', value: numberOf(request.version ?? '0') };
    case 1:
      return { kind: 'createRevision', value: numberOf(request.create_revision ?? '0') };
    case 2:
      return { kind: 'modRevision', value: numberOf(request.mod_revision ?? '0') };
    case 3:
      return { kind: 'value', value: request.value ?? noValue };
    case 4:
      return { kind: 'lease', value: leaseIdOf(request.lease ?? '0') };
    default:
      return undefined;
  }
}
