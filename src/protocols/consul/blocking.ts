/**
 * Blocking queries (https://developer.hashicorp.com/consul/api-docs/features/blocking). A request with `?index=N`
 * returns when its result has changed since index N, or when `wait` expires. A write to the watched ranges that leaves
 * the response unchanged does not end the wait.
 */

import type { Revision } from '../../base/ids.js';
import type { Machine } from '../../core/machine/machine.js';
import { Rights } from '../../core/model/rights.js';
import type { Waiting } from '../../replica/types.js';
import type { KeyRange } from '../../replica/watch/types.js';
import { asItIs } from '../../server/call/call.js';
import type { HttpAnswer, HttpCall } from '../../server/http/http-call.js';
import { parseGoDuration } from './duration.js';
import type { AnswerForm, EncodedAnswer, Fingerprint } from './encoded-answer.js';
import { refusal } from './refusal.js';
import type { ConsulRequest } from './request.js';
import type { Asker } from './shared-answers.js';
import type { Sleeper } from './shared-watches.js';

const defaultWaitMs = 300_000;
const mostWaitMs = 600_000;
/** Random jitter added to the wait time. Consul clients allow for up to 1/16 more than they requested. */
const spread = 1 / 20;

export interface Found {
  /** The index of the last change to the result. */
  readonly index: number;
  /** Set if the index is a hash and therefore unordered: any different value means that the result has changed. */
  readonly isHash?: true;
  /** Set by endpoints that block on `?hash=`. It is sent in place of the index. */
  readonly contentHash?: string;
  readonly body: string | Uint8Array;
  readonly status?: number;
  /** Extra response headers, such as a non-JSON content type or the ACL filtering flag. */
  readonly headers?: HttpAnswer['headers'];
}

/** Runs a query against the state machine and passes the result to the callback, either synchronously or later. */
export type Look = (machine: Machine, found: (found: Found) => void) => void;

/**
 * Serves a blocking query.
 * @param ranges the key ranges whose changes may affect the result
 * @param queryKey identifies requests that get the same result
 */
export function answerWhenChanged(
  request: ConsulRequest,
  ranges: readonly KeyRange[],
  look: Look,
  question = request.question,
): void {
  new BlockingRead(request, ranges, look, question, indexIn(request) || undefined).run();
}

/** Like serveBlockingQuery, but blocks while `?hash=` equals the content hash. */
export function answerWhenHashChanged(
  request: ConsulRequest,
  ranges: readonly KeyRange[],
  look: Look,
  question: string,
): void {
  new BlockingRead(request, ranges, look, question, request.text('hash') || undefined).run();
}

/** The index or content hash that the caller already has. Undefined if the request does not block. */
type Known = number | string | undefined;

function isNewer({ index, isHash, contentHash }: Found, known: Known): boolean {
  if (typeof known !== 'number') return known === undefined || contentHash !== known;
  return isHash ? index !== known : index > known;
}

class BlockingRead implements Asker, Sleeper, Waiting {
  readonly call: HttpCall;
  rights = Rights.none;
  private readonly end: number;
  private readonly form: AnswerForm;
  /** Fingerprint of the result that the client already has. */
  private seen: Fingerprint | undefined;
  private timer: NodeJS.Timeout | undefined;

  constructor(
    private readonly request: ConsulRequest,
    readonly ranges: readonly KeyRange[],
    readonly look: Look,
    readonly question: string,
    private readonly known: Known,
  ) {
    this.call = request.call;
    this.form = formOf(request);
    const waitMs = waitIn(request);
    this.end = known === undefined ? 0 : performance.now() + waitMs;
  }

  run(): void {
    this.call.onRightsChanged = () => this.onRights();
    this.call.readAt(this.request.has('stale') ? asItIs : undefined, this.read);
  }

  readonly wake = (): void => {
    this.cancel();
    if (!this.call.over) this.call.readAt(asItIs, this.read);
  };

  cancel(): void {
    clearTimeout(this.timer);
    this.request.answers.watches.remove(this);
  }

  private onRights(): void {
    if (this.seen && this.rights !== this.call.rights) this.request.answers.watches.onChange(this.question);
  }

  onAnswer(answer: EncodedAnswer, revision: Revision): void {
    const { call } = this;
    // The caller's permissions changed while the query ran, or its token expired just before, so run the query again.
    if (this.rights !== call.rights || this.rights === Rights.none) {
      this.wake();
      return;
    }
    const isNews = this.seen ? answer.differsFrom(this.seen) : isNewer(answer.found, this.known);
    if (isNews || performance.now() >= this.end) {
      call.reply(answer.in(this.form, this.request.answers.knowsLeader(call.replica)));
      return;
    }
    this.seen = answer.fingerprint;
    call.endsAtStop = true;
    this.request.answers.watches.add(this, revision);
    this.timer = setTimeout(this.wake, Math.max(0, this.end - performance.now()));
    call.wait(this);
  }

  private readonly read = (machine: Machine): void => {
    this.rights = this.call.rights;
    this.request.answers.find(this, machine);
  };
}

function formOf(request: ConsulRequest): AnswerForm {
  return {
    isPretty: request.has('pretty'),
    consistency: request.tellsConsistency ? consistencyOf(request) : undefined,
  };
}

function consistencyOf(request: ConsulRequest): string {
  if (request.has('stale')) return 'stale';
  return request.has('consistent') ? 'consistent' : 'leader';
}

function indexIn(request: ConsulRequest): number {
  const text = request.text('index');
  if (text === '') return 0;
  if (!/^\d+$/.test(text)) throw refusal(400, 'Invalid index');
  return Number(text);
}

function waitIn(request: ConsulRequest): number {
  const text = request.text('wait');
  const ms = text === '' ? 0 : parseGoDuration(text);
  if (ms === undefined) throw refusal(400, 'Invalid wait time');
  const wanted = ms <= 0 ? defaultWaitMs : Math.min(ms, mostWaitMs);
  return wanted * (1 + Math.random() * spread);
}
