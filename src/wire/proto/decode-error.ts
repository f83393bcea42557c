/** The bytes are not a message of the expected type: bad input from outside, or damage. */
export class DecodeError extends Error {
  override readonly name = 'DecodeError';
}
