import { QuorateError } from '../../base/errors.js';
import type { Command } from '../../core/machine/commands/all.js';
import type { StateMachine } from '../../core/machine/state-machine.js';
import { checkRevision } from '../../core/model/validate.js';
import type { SingleCall } from '../../net/grpc/call.js';
import { CANCELLED, OK } from '../../net/grpc/status.js';
import { Consistency } from '../../wire/proto/gen/quorate/v1/Consistency.js';
import type { ReadOptions, ResponseHeaderIn } from '../../wire/proto/gen/quorate.js';
import type { Message } from '../../wire/proto/schema.js';
import { Call, fallbackRead, type ReadLevel, type ResultKind, type ResultOf } from './call.js';
import type { CountedCall, MethodCounts } from './call-counts.js';
import type { Calls } from './calls.js';
import type { Dialect } from './dialect.js';
import { headerOf } from './header.js';
import { fingerprintOf } from './request-fingerprint.js';
import { checkResponseSize, limitFieldOf } from './response-size.js';
import type { Failure } from './status.js';

/** A unary RPC with a protobuf response. */
export class UnaryCall<Res extends object> extends Call<Res> {
  private readonly counted: CountedCall | undefined;
  private limitField: string | undefined;

  constructor(
    calls: Calls,
    private readonly dialect: Dialect,
    private readonly call: SingleCall,
    path: string,
    private readonly response: Pick<Message<Res, object>, 'encode'>,
    counts?: MethodCounts,
  ) {
    super(calls, call, path, dialect.waitMs);
    this.counted = counts?.onStart();
  }

  /**
   * Runs an RPC's handler, and ties the request's ID, if it has one, to this request.
   * @param rpc the RPC's path, also if the request came through HTTP
   */
  handle<Req extends object>(rpc: string, request: Req, onCall: (request: Req, call: this) => void): void {
    this.caller.fingerprint = fingerprintOf(rpc, request);
    this.limitField = limitFieldOf(request);
    onCall(request, this);
  }

  /** Replicates a command and responds with the result of `toResponse`. */
  executeAndReply<Kind extends ResultKind>(
    command: Command,
    requestId: string,
    kind: Kind,
    toResponse: (result: ResultOf<Kind>, header: ResponseHeaderIn, machine: StateMachine) => Res,
  ): void {
    this.executeOrFail(command, requestId, kind, (result, revision, machine) =>
      this.reply(toResponse(result, headerOf(this.replica, revision), machine)),
    );
  }

  /** Calls `read` once this member's state meets the requested consistency. An exception becomes the error response. */
  read(options: ReadOptions | null, read: (machine: StateMachine) => void): void {
    this.readAt(checkReadOptions(options), read);
  }

  /** Sends a response that is already encoded. */
  replyEncoded(bytes: Buffer): void {
    if (this.over) return;
    try {
      this.caller.checkResponse();
      this.respond(bytes);
    } catch (thrown) {
      this.fail(thrown);
    }
  }

  override onClose(): void {
    if (!this.over) this.counted?.onEnd(CANCELLED);
    super.onClose();
  }

  protected send(response: Res): void {
    this.respond(this.response.encode(response));
  }

  protected sendFailure(failure: Failure): void {
    const status = this.dialect.statusOf(this.dialect.mapError?.(failure, this) ?? failure);
    this.counted?.onEnd(status.code);
    this.call.respond(status);
  }

  private respond(bytes: Buffer): void {
    checkResponseSize(bytes.length, this.dialect.maxResponseBytes, this.limitField);
    this.reserveResponse(bytes.length);
    this.finish();
    this.counted?.onEnd(OK);
    this.call.respond(null, bytes);
  }
}

/** @throws QuorateError INVALID_FIELD */
function checkReadOptions(options: ReadOptions | null): ReadLevel {
  if (!options) return undefined;
  const minRevision = checkRevision(options.minRevision, 'read.min_revision');
  switch (options.consistency) {
    case Consistency.LINEARIZABLE:
      return options.allowStale ? fallbackRead : undefined;
    case Consistency.SERIALIZABLE:
      return minRevision;
    default:
      throw new QuorateError(
        'INVALID_FIELD',
        `read.consistency ${String(options.consistency)} must be LINEARIZABLE (0) or SERIALIZABLE (1)`,
        { field: 'read.consistency' },
      );
  }
}
