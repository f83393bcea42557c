/**
 * Encodes a DNS response that fits its transport. We do not use dns-packet (the tests do), because it cannot compress
 * names or echo an unknown class. Without compression, a TCP response held only 960 of 1,500 instances.
 */

import { type Query, readQuery } from './query.js';
import { Rcode } from './rcode.js';
import { MessageWriter, maxMessageBytes, type Resource, type SoaRecord } from './writer.js';

/** Maximum UDP message size without EDNS (RFC 1035 §4.2.1). */
const plainUdpBytes = 512;
/** The largest UDP payload that avoids IP fragmentation on common networks. */
const maxUdpBytes = 1_232;

const responseFlag = 0x8000;
const authoritativeFlag = 0x0400;
const truncatedFlag = 0x0200;

export type Transport = 'udp' | 'tcp';

export interface Reply {
  readonly rcode: Rcode;
  /** Whether the reply is authoritative for the zone. Negative replies can be too. */
  readonly authoritative: boolean;
  readonly answers: readonly Resource[];
  /** The zone's SOA record in a negative reply, which sets the negative caching TTL (RFC 2308). */
  readonly authorities: readonly SoaRecord[];
  /** Address records for the names in the answer section. */
  readonly additionals: readonly Resource[];
  /** Set if there are more answer records than could fit in any response. */
  readonly isPartial?: boolean;
}

export function failed(rcode: Rcode): Reply {
  return { rcode, authoritative: false, answers: [], authorities: [], additionals: [] };
}

export function maxResponseBytes({ edns }: Query, transport: Transport): number {
  return transport === 'tcp' ? maxMessageBytes : Math.min(maxUdpBytes, Math.max(plainUdpBytes, edns?.udpBytes ?? 0));
}

/** Builds a SERVFAIL response to a query that could not be handled. Resolvers then try another member. */
export function failureResponse(message: Buffer): Buffer | undefined {
  const query = readQuery(message);
  return query && encodeResponse(query, failed(Rcode.SERVFAIL), plainUdpBytes);
}

/** Whether a response is NXDOMAIN. */
export function isNameError(response: Buffer): boolean {
  return (response.readUInt16BE(2) & 0xf) === Rcode.NXDOMAIN;
}

/** Whether a response says that the name, or its record type, does not exist. Resolvers cache that (RFC 2308). */
export function isNegative(response: Buffer): boolean {
  const isEmpty = (response.readUInt16BE(2) & 0xf) === Rcode.NOERROR && response.readUInt16BE(6) === 0;
  return isEmpty || isNameError(response);
}

export function encodeResponse(query: Query, reply: Reply, maxBytes: number): Buffer {
  const { id, flags, question } = query;
  const { rcode, authoritative, answers, authorities, additionals, isPartial = false } = reply;
  const edns = query.edns && { ...query.edns, version: 0, udpBytes: maxUdpBytes, rcode: rcode >> 4 };
  const writer = new MessageWriter({ id, question, edns }, maxBytes);
  const counts = [writer.write(answers), writer.write(authorities), writer.write(additionals)] as const;
  // Dropping additional records does not set the TC flag (RFC 2181 §9).
  const isTruncated = isPartial || counts[0] < answers.length || counts[1] < authorities.length;
  const statusFlags = (authoritative ? authoritativeFlag : 0) | (isTruncated ? truncatedFlag : 0);
  return writer.finish(responseFlag | flags | statusFlags | (rcode & 0xf), counts);
}
