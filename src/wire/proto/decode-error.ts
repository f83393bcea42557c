/** The bytes are not a valid message of the expected type, because of bad input or corruption. */
export class DecodeError extends Error {
  override readonly name = 'DecodeError';
}
