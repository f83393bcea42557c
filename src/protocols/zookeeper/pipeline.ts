import { assert, present } from '../../base/assert.js';
import { QuorateError } from '../../base/errors.js';
import { ANONYMOUS, type Key } from '../../base/ids.js';
import { limits } from '../../base/limits.js';
import type { ZnodeWriteCommand } from '../../core/machine/commands/znode-write.js';
import { asError } from '../../core/machine/failure.js';
import type { Result, ZnodeOutcome } from '../../core/machine/types.js';
import { need, type RequiredPermission } from '../../core/model/grant.js';
import { displayText } from '../../core/model/messages/display.js';
import { permissionOf, ZnodeCode } from '../../core/model/znode.js';
import { pathText } from '../../core/model/znode-path.js';
import type { JuteReader } from '../../foreign/zookeeper/reader.js';
import type { RequestHandle } from '../../replica/types.js';
import type { Caller } from '../../server/call/caller.js';
import type { Reader } from '../../server/call/read-budget.js';
import type { Client, Shared } from './context.js';
import { decodeRequest } from './decode.js';
import { catchUp } from './handshake.js';
import { hasNoPermissions, hasOnlyUnlistedChildren } from './permissions.js';
import type { Read, Request, Write } from './request.js';
import { encodeWriteReply } from './writes.js';

/** The interface that a pipeline uses to control its connection. */
export interface Link {
  nextMessage(): JuteReader | undefined;
  /** Stops processing requests until resume() is called. */
  suspend(): void;
  /** Runs the step and resumes processing. An exception in the step closes the connection. */
  resume(step: () => void): void;
  /** Suspends processing until the promise resolves, then resumes with the step. */
  after<T>(promise: Promise<T>, step?: (value: T) => void): void;
  /** Closes the connection once the pending output has been sent. */
  finish(): void;
}

/**
 * Executes a session's requests and replies to them in order. Consecutive writes are batched into one command, and
 * writes that arrive meanwhile form the next batch. With only one command in flight, no write can be lost while a later
 * one is applied, and a read sees exactly the session's earlier writes.
 */
export class Pipeline {
  /** The number of writes in flight. */
  outstanding = 0;
  /** The next request, already decoded. */
  private head: Request | undefined;
  private waiting: RequestHandle | undefined;
  private hasNewInput = false;

  constructor(
    private readonly shared: Shared,
    private readonly client: Client,
    private readonly link: Link,
  ) {}

  private get caller(): Caller {
    return this.client.credentials.caller;
  }

  /**
   * Starts the next request. Returns false if there is none.
   * @param isItsTurn true if the request has waited for the read budget
   */
  step(now: number, isItsTurn = false): boolean {
    const request = this.peek(now);
    if (!request) return false;
    const { caller, link } = this;
    const { session } = this.client;
    const denial = caller.permissions.isAdmin ? undefined : caller.denialOf(this.needsOf(request));
    if (denial && !request.hasCaughtUp) {
      // Catch up and check again, because the permission may just have been granted on another member.
      request.hasCaughtUp = true;
      link.after(this.shared.calls.authenticator.catchUp());
    } else if (request.body.kind === 'read' && this.mustAwaitApply()) link.after(new Promise(setImmediate));
    else if (request.body.kind === 'read' && !isItsTurn && !this.shared.calls.readBudget.hasRoom) this.defer(request);
    else if (session.isLocal ? !hasNoPermissions(caller) : session.hasNewOwner(caller.userId))
      link.after(session.establish(caller.userId));
    else {
      this.head = undefined;
      if (denial) {
        caller.noteDenial(denial);
        this.reject(request, ZnodeCode.noAuth);
      } else this.serve(request);
    }
    return true;
  }

  private defer(request: Request): void {
    const { link } = this;
    link.suspend();
    const resume = () => link.resume(() => this.step(performance.now(), true));
    this.shared.calls.readBudget.defer(resume, this.readerOf(request));
  }

  private readerOf({ op }: Request): Reader {
    return [this.caller.userId ?? ANONYMOUS, op];
  }

  onInput(): void {
    this.hasNewInput = true;
  }

  /**
   * A commit notice is applied at the end of the event loop turn that received it. A read from the same turn waits for
   * that, or it would often miss a write that the leader has acknowledged. Reads wait only once per chunk of input, so
   * that a member that is far behind still serves them.
   */
  private mustAwaitApply(): boolean {
    if (!this.hasNewInput) return false;
    this.hasNewInput = false;
    const { commitIndex, appliedIndex } = this.shared.calls.replica.status();
    return appliedIndex < commitIndex;
  }

  cancel(): void {
    this.waiting?.cancel();
  }

  private peek(now: number): Request | undefined {
    if (this.head) return this.head;
    const message = this.link.nextMessage();
    this.head = message && decodeRequest(message, this.client, now);
    return this.head;
  }

  private needsOf({ body }: Request): readonly RequiredPermission[] {
    if (body.kind === 'read') return body.needs(this.caller);
    if (body.kind === 'write') return body.operations.length > 0 ? body.operations.map(permissionOf) : [need.lease];
    return body.kind === 'sync' ? [need.status] : [];
  }

  private serve(request: Request): void {
    const { link, client } = this;
    const { body } = request;
    switch (body.kind) {
      case 'read':
        this.shared.calls.readBudget.run(() => this.read(request, body), this.readerOf(request));
        return;
      case 'write':
        this.write(this.collectBatch({ ...request, body }));
        return;
      case 'settled':
        this.reply(request, body.code);
        return;
      case 'sync':
        link.after(catchUp(this.shared), () => {
          this.beginReply(request).path(body.path);
          this.endReply(request, ZnodeCode.ok);
        });
        return;
      case 'auth':
        link.after(client.credentials.add(body.scheme, body.secret), (isAccepted) => {
          if (!this.caller.isAnonymous) client.watcher.onPermissionsChanged();
          // Reply with zxid 0. Clients authenticate before they restore their watches, and a newer zxid would make them
          // skip the events that they missed.
          this.reply(request, isAccepted ? ZnodeCode.ok : ZnodeCode.authFailed, 0);
          if (!isAccepted) link.finish();
        });
        return;
      case 'sasl':
        link.after(client.credentials.stepSasl(body.token, this.shared.throttledLog), (token) =>
          this.replyToSasl(request, token),
        );
        return;
      case 'close':
        link.after(client.session.end(), () => this.replyLast(request, ZnodeCode.ok));
        return;
      case 'unknown':
        this.replyLast(request, ZnodeCode.unimplemented);
    }
  }

  private read(request: Request, read: Read): void {
    const { calls, throttledLog } = this.shared;
    calls.reads++;
    if (calls.audit.settings.reads) this.caller.audit?.onRead(read.needs(this.caller));
    read.before?.();
    const out = this.beginReply(request);
    const code = this.writeReply(read);
    const isTooLong = out.messageBytes > calls.limits.zookeeperReplyBytes;
    if (isTooLong) {
      const message = `rejected a ZooKeeper read: the reply would have more than ${calls.limits.zookeeperReplyBytes} bytes (limits.zookeeperReply)`;
      throttledLog.warn('reply', { caller: this.caller.origin.address }, message);
    }
    this.endReply(request, isTooLong ? ZnodeCode.marshallingError : code);
  }

  /** A request over a quota fails alone. Closing the connection would endanger the session. */
  private writeReply(read: Read): ZnodeCode {
    const { usage } = this.caller;
    usage.onRequest();
    const needs = usage.usesNeeds ? read.needs(this.caller) : [];
    usage.onRequired(needs);
    try {
      const rejection = usage.rejectionOfRead(needs);
      if (rejection) throw rejection;
      return read.writeReply();
    } catch (thrown) {
      if (!(thrown instanceof QuorateError) || thrown.reason !== 'QUOTA_EXCEEDED') throw thrown;
      usage.meters.rejections.note(thrown);
      return ZnodeCode.quotaExceeded;
    }
  }

  /**
   * Batches a write with the writes that follow it. While the memory quota is exceeded, writes are not batched, so that
   * deletes are not rejected along with the others.
   */
  private collectBatch(first: Request<Write>): Request<Write>[] {
    const { permissions, usage } = this.caller;
    const { replica } = this.shared.calls;
    const writes = [first];
    usage.onRequest();
    let { bytes } = first.body;
    let operations = first.body.operations.length;
    for (let next = this.peek(first.receivedAt); next && isWrite(next); next = this.peek(first.receivedAt)) {
      bytes += next.body.bytes;
      operations += Math.max(1, next.body.operations.length);
      if (replica.isFull || operations > limits.bulkOperations || bytes > limits.entryBytes) break;
      if (!permissions.isAdmin && !this.needsOf(next).every((each) => permissions.allows(each))) break;
      writes.push(next);
      usage.onRequest();
      this.head = undefined;
    }
    return writes;
  }

  /**
   * Submits a batch of writes. If the outcome is unknown, the connection is closed, which is how the protocol reports
   * that.
   */
  private write(writes: readonly Request<Write>[], later: readonly Request<Write>[] = []): void {
    const { link } = this;
    const { id: session, epoch, timeoutMs } = this.client.session;
    const transactions = writes.map(({ body }) => body.operations);
    const identities = this.client.credentials.identitiesFor(transactions);
    const command: ZnodeWriteCommand = { kind: 'znodeWrite', session, epoch, identities, transactions };
    this.outstanding = writes.length + later.length;
    link.suspend();
    this.caller.usage.onRequest(true);
    this.waiting = this.client.credentials.submit(command, performance.now() + timeoutMs, (error, outcome) =>
      link.resume(() => {
        this.outstanding = 0;
        this.waiting = undefined;
        if (outcome) this.onWritten(writes, outcome.result);
        else if (error?.reason !== 'NO_SPACE' && error?.reason !== 'QUOTA_EXCEEDED') throw error;
        // The batch exceeds a quota, but some writes may fit or be deletes, so retry them one at a time.
        else if (writes.length > 1) return this.write(writes.slice(0, 1), writes.slice(1));
        else {
          this.caller.usage.meters.rejections.note(error);
          for (const write of writes) this.reject(write, ZnodeCode.quotaExceeded);
        }
        if (later.length > 0) this.write(later.slice(0, 1), later.slice(1));
      }),
    );
  }

  private onWritten(writes: readonly Request<Write>[], result: Result): void {
    if (result.kind === 'error') throw asError(result);
    assert(result.kind === 'znodeWrite', 'a znode write has a znodeWrite result');
    this.shared.calls.replica.announceCommit();
    const looksEmpty = new Map<Key, boolean>();
    writes.forEach((write, at) => {
      const outcome = present(result.outcomes[at], 'each write has an outcome');
      const isNotEmpty = outcome.code === ZnodeCode.notEmpty;
      this.replyToWrite(write, isNotEmpty ? this.onNotEmpty(write.body, outcome, looksEmpty) : outcome);
    });
  }

  /**
   * After NotEmpty, Curator's recursive delete lists the children and tries again. That would never end if the list is
   * empty, so such a delete gets NoAuth, like that of a derived znode.
   * @param looksEmpty caches the result by path, so that a batch of deletes scans the children only once
   */
  private onNotEmpty(
    { isMulti, operations }: Write,
    outcome: ZnodeOutcome,
    looksEmpty: Map<Key, boolean>,
  ): ZnodeOutcome {
    const path = operations[0]?.path;
    if (isMulti || path === undefined) return outcome;
    if (!looksEmpty.has(path)) looksEmpty.set(path, hasOnlyUnlistedChildren(this.caller, path));
    if (!looksEmpty.get(path)) return outcome;
    const message =
      `rejected the deletion of the znode ${pathText(path)}: it has children for service instances that ` +
      'are drained, failing or not readable by the client; deregister them first';
    this.shared.throttledLog.warn('unlisted', { caller: this.caller.origin.address }, message);
    return { ...outcome, code: ZnodeCode.noAuth };
  }

  private reject(request: Request, code: ZnodeCode): void {
    const { permissions } = this.caller;
    const { revision } = this.caller.machine;
    if (!isWrite(request) || request.body.operations.length === 0) {
      this.reply(request, code);
      return;
    }
    const denied = request.body.operations.findIndex((operation) => !permissions.allows(permissionOf(operation)));
    this.replyToWrite(request, { code, position: Math.max(0, denied), written: [], revision });
  }

  private replyToWrite(write: Request<Write>, outcome: ZnodeOutcome): void {
    if (outcome.message !== undefined) {
      const message = `rejected a ZooKeeper write: ${displayText(outcome.message)}`;
      this.shared.throttledLog.warn('quota', { caller: this.caller.origin.address }, message);
    }
    const out = this.beginReply(write, outcome.revision);
    this.endReply(write, encodeWriteReply(out, write.body, outcome), outcome.revision);
  }

  /**
   * Unlike other errors, AuthFailed has a body here. The Java client ignores the code and reads the token, and would
   * reconnect forever without one.
   */
  private replyToSasl(request: Request, token: Buffer | null): void {
    if (!this.caller.isAnonymous) this.client.watcher.onPermissionsChanged();
    this.beginReply(request, 0, token ? ZnodeCode.ok : ZnodeCode.authFailed).bytes(token);
    this.endReply(request, ZnodeCode.ok, 0);
    if (!token) this.link.finish();
  }

  private replyLast(request: Request, code: ZnodeCode): void {
    this.reply(request, code);
    this.link.finish();
  }

  private reply(request: Request, code: ZnodeCode, zxid?: number): void {
    this.beginReply(request, zxid);
    this.endReply(request, code, zxid);
  }

  private beginReply({ xid }: Request, zxid: number = this.caller.machine.revision, code: ZnodeCode = ZnodeCode.ok) {
    return this.client.out.begin().int(xid).long(zxid).int(code);
  }

  /** Finishes a reply. An error code replaces any body that was already written. */
  private endReply(request: Request, code: ZnodeCode, zxid: number = this.caller.machine.revision): void {
    const { out, traffic } = this.client;
    if (code !== ZnodeCode.ok) {
      out.discard();
      this.beginReply(request, zxid, code);
    }
    traffic.onReply(request, zxid, out.messageBytes - 4, performance.now());
    out.end();
  }
}

function isWrite(request: Request): request is Request<Write> {
  return request.body.kind === 'write';
}
