/** The 16-bit fields of an SRV record (RFC 2782). Stored instances may hold any number. */

const max = 0xffff;

export function isSrvPort(port: number): boolean {
  return Number.isInteger(port) && port >= 0 && port <= max;
}

/** The nearest weight that a record can hold. */
export function srvWeight(weight: number): number {
  return weight > 0 ? Math.min(max, Math.ceil(weight)) : 0;
}
