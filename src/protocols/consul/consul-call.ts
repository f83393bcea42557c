import type { IncomingMessage, ServerResponse } from 'node:http';
import type { QuorateError } from '../../base/errors.js';
import type { Need } from '../../model/grant.js';
import { grantText } from '../../model/grant-text.js';
import { Rights } from '../../model/rights.js';
import type { Calls } from '../../server/calls.js';
import { type HttpAnswer, HttpCall } from '../../server/http/http-call.js';
import type { Failure } from '../../server/status.js';
import { failureAnswer } from './refusal.js';

/** A call of Consul's API: where its token is, and what it needs, which often depends on the records that it finds. */
export class ConsulCall extends HttpCall {
  /** Hears that rights have changed, unless that has ended the call. */
  rightsListener: { onRights(): void } | undefined;
  /** Runs after a response with status 200 was sent. */
  onAccepted: (() => void) | undefined;
  readonly maxRecordBytes: number;
  /** The instances that one response may be made of. */
  readonly maxListBytes: number;
  private provisional: Need | undefined;
  private toList: Need | undefined;

  constructor(calls: Calls, request: IncomingMessage, response: ServerResponse, path: string) {
    super(calls, request, response, path, {}, failureAnswer);
    this.maxRecordBytes = calls.limits.consulRecordBytes;
    this.maxListBytes = calls.limits.watchMemoryBytes;
  }

  /** Turns strangers away before records are looked at. What is required later must imply it, and takes its place. */
  requireAtLeast(need: Need): void {
    this.provisional = need;
    this.require(need);
  }

  /**
   * For lists, which are filtered rather than forbidden: only invalid credentials are rejected. The handler must
   * return an empty list to a caller that lacks the permission.
   */
  requireOrFilter(need: Need): void {
    this.toList = need;
    this.require(need);
  }

  override denialOf(needs: readonly Need[]): QuorateError | undefined {
    const isFiltered = this.toList !== undefined && this.rights !== Rights.none;
    return super.denialOf(isFiltered ? needs.filter((each) => each !== this.toList) : needs);
  }

  /** A list that is empty for lack of permission is audited as a denial, so that operators can find the missing grant. */
  protected override checkSaid(): void {
    const denial = this.toList && super.denialOf([this.toList]);
    if (denial) this.noteDenial(denial);
    else super.checkSaid();
  }

  /** Each once, however often a txn was planned. */
  override get needs(): readonly Need[] {
    const all = super.needs;
    if (all.length < 2) return all;
    const exact = all.filter((each) => each !== this.provisional);
    if (exact.length === 0) return all;
    return [...new Map(exact.map((each) => [`${'some' in each} ${grantText(each)}`, each])).values()];
  }

  override checkRights(): void {
    super.checkRights();
    if (!this.over) this.rightsListener?.onRights();
  }

  /** In Consul's order. */
  protected override get credential(): string | undefined {
    return this.query.get('token') || this.metadata.get('x-consul-token')[0]?.toString() || super.credential;
  }

  protected override send(answer: HttpAnswer): void {
    super.send(answer);
    if (answer.status === 200) this.onAccepted?.();
  }

  /** Its only 401 says that there are no ACLs, and asks for no password. */
  protected override sendFailure(failure: Failure): void {
    this.send(failureAnswer(failure));
  }
}
