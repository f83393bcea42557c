import { QuorateError } from '../../base/errors.js';

/**
 * Rejects a response that exceeds the clients' message size limit; the client's own error would be less helpful. Call
 * it as early as possible, before the whole response is read or encoded.
 * @param bytes a lower bound on the response size
 * @param maxBytes the maximum message size
 * @throws QuorateError ANSWER_TOO_LARGE
 */
export function checkResponseSize(bytes: number, maxBytes: number): void {
  if (bytes <= maxBytes) return;
  throw new QuorateError(
    'ANSWER_TOO_LARGE',
    `the response is at least ${bytes} bytes, which exceeds the message size limit of ${maxBytes}; ` +
      'request less data at a time',
    { bytes: String(bytes) },
  );
}
