import { QuorateError } from '../../base/errors.js';

/**
 * Rejects a response that exceeds the clients' message size limit; the client's own error would be less helpful. Call
 * it as early as possible, before the whole response is read or encoded.
 * @param bytes a lower bound on the response size
 * @param maxBytes the maximum message size
 * @param limitField the request's field that limits the number of results
 * @throws QuorateError ANSWER_TOO_LARGE
 */
export function checkResponseSize(bytes: number, maxBytes: number, limitField?: string): void {
  if (bytes <= maxBytes) return;
  throw new QuorateError(
    'ANSWER_TOO_LARGE',
    `the response is at least ${bytes} bytes, which exceeds the message size limit of ${maxBytes}; ` +
      (limitField ? `set or lower ${limitField}, and read the results in pages` : 'request less data at a time'),
    { bytes: String(bytes) },
  );
}

/** Returns the name of the field that limits the number of a request's results, if it has one. */
export function limitFieldOf(request: object): string | undefined {
  if ('pageSize' in request) return 'page_size';
  return 'limit' in request ? 'limit' : undefined;
}
