/** The error of a namespace's removal that has failed partway. Members and the client both report it. */
import { QuorateError } from '../errors.js';

/** Counts documents, including deleted ones that have a history. */
export interface RemovalProgress {
  readonly erased: number;
  /** Undefined if the outcome of the last step is unknown. More than `erased` may then be gone. */
  readonly remaining: number | undefined;
  readonly total: number;
}

/** Keeps the reason of the cause, which may itself be such an error. */
export function interruptedRemoval(cause: QuorateError, namespace: string, progress: RemovalProgress): QuorateError {
  const { erased, remaining } = progress;
  const why = cause.metadata.cause ?? cause.message;
  return new QuorateError(
    cause.reason,
    `the removal of ${namespace} was interrupted: ${why}; ${progressText(progress)}; once the cause is fixed, run it again to finish`,
    {
      ...cause.metadata,
      namespace,
      cause: why,
      erased: String(erased),
      ...(remaining !== undefined && { remaining: String(remaining) }),
    },
    'cause' in cause ? { cause: cause.cause } : undefined,
  );
}

function progressText({ erased, remaining, total }: RemovalProgress): string {
  if (total === 0) return 'it had no documents, but some of its other records may be erased for good';
  if (remaining === undefined)
    return erased > 0
      ? `at least ${erased} of its ${total} documents are erased for good`
      : `any of its ${total} documents may be erased for good`;
  const documents = remaining === 1 ? '1 remains' : `${remaining} remain`;
  const rest = remaining > 0 ? `${documents}, with its settings` : 'some of its other records remain';
  return `${erased} of its ${total} documents ${erased === 1 ? 'is' : 'are'} erased for good, and ${rest}`;
}
