/** The maximum value of an SRV record's 16-bit fields (RFC 2782). Stored instances may exceed it. */

const max = 0xffff;

export function isSrvPort(port: number): boolean {
  return Number.isInteger(port) && port >= 0 && port <= max;
}

/** Rounds and clamps a weight to fit an SRV record. */
export function srvWeight(weight: number): number {
  return weight > 0 ? Math.min(max, Math.ceil(weight)) : 0;
}
