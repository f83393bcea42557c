/** The gRPC status codes that the driver itself produces. */
export const Status = {
  OK: 0,
  CANCELLED: 1,
  UNKNOWN: 2,
  RESOURCE_EXHAUSTED: 8,
  INTERNAL: 13,
  UNAVAILABLE: 14,
} as const;

/** Maps HTTP/2 error codes to gRPC status codes (gRPC's doc/http2-transport-mapping). */
const ofReset: Readonly<Record<number, number>> = {
  7: Status.UNAVAILABLE,
  8: Status.CANCELLED,
  11: Status.RESOURCE_EXHAUSTED,
};

export function statusOfReset(code: number): number {
  return ofReset[code] ?? Status.INTERNAL;
}
