/** Converts the calls on each document into input for the linearizability checker. */

import type { Call, Change, History, Rollback } from '../history.js';
import { checkHistory } from '../linearizability/checker.js';
import { configDocument } from '../linearizability/config-document.js';
import type { DocumentOperation } from '../linearizability/histories.js';
import type { Finding } from './finding.js';
import type { RevisionLog } from './revision-log.js';

/** Checks the calls on each document, with or without linearizable reads. */
export function checkDocuments(history: History, revisionLog: RevisionLog, reads: boolean): Finding {
  const finding: Finding = { violations: [], checked: { operations: 0, documents: 0 } };
  const histories = new Map<string, DocumentOperation[]>();
  const add = (key: string, operation: DocumentOperation | undefined) => {
    if (!operation) return;
    const operations = histories.get(key);
    if (operations) operations.push(operation);
    else histories.set(key, [operation]);
  };
  for (const call of history.calls) {
    const { request } = call;
    if (request.kind === 'put' || request.kind === 'delete') add(request.key, writeOf(call, request, 0, revisionLog));
    else if (request.kind === 'rollback') add(request.key, rollbackOf(call, request, revisionLog));
    // The error does not say which condition failed, so skip rejected publications.
    else if (request.kind === 'publish' && call.outcome !== 'refused')
      request.changes.forEach((change, i) => {
        add(change.key, writeOf(call, change, i, revisionLog));
      });
    else if (request.kind === 'get' && reads && !request.serializable) add(request.key, readOf(call));
  }
  for (const [key, operations] of histories) {
    const verdict = checkHistory(configDocument, operations);
    finding.checked.documents = (finding.checked.documents ?? 0) + 1;
    finding.checked.operations = (finding.checked.operations ?? 0) + operations.length;
    if (verdict.kind !== 'linearizable')
      finding.violations.push(
        `${reads ? 'reads and writes' : 'writes'} of ${key}: ${verdict.kind}: ${verdict.problem}`,
      );
  }
  return finding;
}

/**
 * The outcome of an unacknowledged put is looked up by its unique value in the final versions, so only deletions stay
 * unknown. The versions themselves are validated separately.
 */
function writeOf(call: Call, change: Change, i: number, revisionLog: RevisionLog): DocumentOperation | undefined {
  const { value, ifVersion } = change;
  const input =
    value === undefined ? ({ kind: 'delete', ifVersion } as const) : ({ kind: 'put', value, ifVersion } as const);
  const version = call.answer?.versions?.[i];
  if (call.outcome === 'ok' && version !== undefined)
    return { input, output: { kind: 'written', version }, call: call.begin, return: call.end };
  if (call.outcome === 'refused') return rejectionOf(call, input);
  if (value === undefined) return { input, output: undefined, call: call.begin, return: call.end };
  return seenLater(call, change.key, value, input, revisionLog);
}

/**
 * Treats a rollback as a put of the older version's value. Rollbacks to a missing or deleted version are validated
 * separately.
 */
function rollbackOf(call: Call, request: Rollback, revisionLog: RevisionLog): DocumentOperation | undefined {
  const { key, toVersion, ifVersion, mark } = request;
  const value = revisionLog.version(key, toVersion)?.value;
  if (value === undefined || call.reason === 'VERSION_NOT_FOUND') return undefined;
  const input = { kind: 'put', value, ifVersion } as const;
  const version = call.answer?.versions?.[0];
  if (call.outcome === 'ok' && version !== undefined)
    return { input, output: { kind: 'written', version }, call: call.begin, return: call.end };
  if (call.outcome === 'refused') return rejectionOf(call, input);
  return seenLater(call, key, mark, input, revisionLog);
}

/** Other errors, such as UNREACHABLE, say nothing about the document. writes.ts checks that they changed nothing. */
function rejectionOf({ reason, begin, end }: Call, input: DocumentOperation['input']): DocumentOperation | undefined {
  if (reason !== 'CONFIG_NOT_FOUND' && reason !== 'VERSION_MISMATCH') return undefined;
  return { input, output: { kind: reason === 'CONFIG_NOT_FOUND' ? 'absent' : 'mismatch' }, call: begin, return: end };
}

/** If an unacknowledged write's version exists, the write took effect at some time after its call. */
function seenLater(
  call: Call,
  key: string,
  sign: string,
  input: DocumentOperation['input'],
  revisionLog: RevisionLog,
): DocumentOperation | undefined {
  const made = revisionLog.byMarker.get(sign)?.find((version) => version.key === key);
  if (!made) return undefined;
  return {
    input,
    output: { kind: 'written', version: made.version },
    call: call.begin,
    return: Number.POSITIVE_INFINITY,
  };
}

function readOf({ outcome, answer, begin, end }: Call): DocumentOperation | undefined {
  if (outcome !== 'ok') return undefined;
  const found = answer?.documents?.[0];
  const output = found
    ? ({ kind: 'found', version: found.version, value: found.value } as const)
    : ({ kind: 'absent' } as const);
  return { input: { kind: 'get' }, output, call: begin, return: end };
}
