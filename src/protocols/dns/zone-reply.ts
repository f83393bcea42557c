import type { Random } from '../../base/random.js';
import type { ReadFilter } from '../../core/model/read-filter.js';
import { Rcode } from './rcode.js';
import type { Resource, SoaRecord } from './writer.js';

export interface Reply {
  readonly rcode: Rcode;
  /** About the zone, be it that there is nothing. */
  readonly authoritative: boolean;
  readonly answers: readonly Resource[];
  /** Of the zone, where there is no answer: how long that may be remembered (RFC 2308). */
  readonly authorities: readonly SoaRecord[];
  /** Addresses of what the answers name. */
  readonly additionals: readonly Resource[];
  /** There are more answers than could fit at all. */
  readonly isPart?: boolean;
}

/** The inputs that every zone needs to build a reply. */
export interface ReplyContext {
  /** Names that it hides are answered as if they did not exist. */
  readonly filter: ReadFilter;
  /** The SOA serial number, which changes with the data. */
  readonly serial: number;
  readonly random: Random;
}

/** The ways of answering for a zone. */
export class ZoneReply {
  /** @param soa how long it may be remembered that there is nothing (RFC 2308) */
  constructor(private readonly soa: () => SoaRecord) {}

  /** What there is; if that is nothing, there is nothing of this type. */
  answer(answers: Reply['answers'], additionals: Reply['additionals'] = [], isPart = false): Reply {
    if (answers.length === 0) return this.empty();
    return { rcode: Rcode.NOERROR, authoritative: true, answers, authorities: [], additionals, isPart };
  }

  /** There is such a name, and nothing of this type. */
  empty(): Reply {
    return { rcode: Rcode.NOERROR, authoritative: true, answers: [], authorities: [this.soa()], additionals: [] };
  }

  nothing(): Reply {
    return { ...this.empty(), rcode: Rcode.NXDOMAIN };
  }
}
