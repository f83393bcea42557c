import type { Random } from '../../base/random.js';
import type { ReadFilter } from '../../core/model/read-filter.js';
import { Rcode } from './rcode.js';
import type { Resource, SoaRecord } from './writer.js';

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

/** The inputs that every zone needs to build a reply. */
export interface ReplyContext {
  /** The caller's read permissions. Hidden names are treated as nonexistent. */
  readonly filter: ReadFilter;
  /** The SOA serial number, which changes with the data. */
  readonly serial: number;
  readonly random: Random;
}

/** Builds positive and negative replies for a zone. */
export class ZoneReply {
  /** @param soa returns the zone's SOA record, for negative caching (RFC 2308) */
  constructor(private readonly soa: () => SoaRecord) {}

  /** Builds a reply with these records, or a NODATA reply if there are none. */
  answer(answers: Reply['answers'], additionals: Reply['additionals'] = [], isPartial = false): Reply {
    if (answers.length === 0) return this.empty();
    return { rcode: Rcode.NOERROR, authoritative: true, answers, authorities: [], additionals, isPartial };
  }

  /** Builds a NODATA reply: the name exists but has no records of this type. */
  empty(): Reply {
    return { rcode: Rcode.NOERROR, authoritative: true, answers: [], authorities: [this.soa()], additionals: [] };
  }

  nxdomain(): Reply {
    return { ...this.empty(), rcode: Rcode.NXDOMAIN };
  }
}
