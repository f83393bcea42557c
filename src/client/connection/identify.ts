/** Asks which member is behind a connection, without giving it credentials. */
import { Code } from '../../base/errors.js';
import type { SentMetadata } from '../../net/grpc/call-headers.js';
import { authService, clusterService, type ResponseHeader } from '../../wire/proto/gen/quorate.js';
import type { CallFailure } from '../errors.js';
import type { Cancellable, Transport } from './transport.js';

export interface IdentifyOptions {
  /** Sent only to a member before 0.4.0, which may answer nothing else. */
  readonly credentials: () => SentMetadata;
  /** Unix time in milliseconds. */
  readonly deadline: number;
  readonly isPinned?: boolean;
}

const empty = Buffer.alloc(0);

/** A Logout without a session changes nothing. It is the one RPC that returns a header to anyone, without a quorum. */
export function identify(
  transport: Pick<Transport, 'unary'>,
  { credentials, deadline, isPinned }: IdentifyOptions,
  done: (failure: CallFailure | null, header?: ResponseHeader | null) => void,
): Cancellable {
  const onEnd = (failure: CallFailure | null, response?: { header: ResponseHeader | null }) =>
    done(failure, response?.header);
  let isCancelled = false;
  const onLogout: typeof onEnd = (failure, response) => {
    // The response may have arrived just before the probe was canceled, and its transport closed.
    if (isCancelled || failure?.code !== Code.UNIMPLEMENTED) onEnd(failure, response);
    else call = transport.unary(clusterService.listMembers, empty, credentials(), deadline, onEnd, isPinned);
  };
  let call = transport.unary(authService.logout, empty, {}, deadline, onLogout, isPinned);
  return {
    cancel() {
      isCancelled = true;
      call.cancel();
    },
  };
}
