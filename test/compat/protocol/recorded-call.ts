/** An RPC as defined by the .proto files of 0.1.0. */
export interface RecordedCall extends Expected {
  readonly method: string;
  /** A `$name` value stands for a value kept from an earlier response. */
  readonly request: object;
}

interface Expected {
  /** The response values to keep for later requests, as paths by name. */
  readonly keep?: Readonly<Record<string, string>>;
  /** For a stream, the number of responses to read. */
  readonly answers?: number;
}

export function callsOf(service: string) {
  return (method: string, request: object, expected: Expected = {}): RecordedCall => ({
    method: `${service}/${method}`,
    request,
    ...expected,
  });
}

export function bytes(text: string): Buffer {
  return Buffer.from(text);
}
