/** Asks which member is behind a connection, without giving it credentials. */
import { authService, type ResponseHeader } from '../../wire/proto/gen/quorate.js';
import type { CallFailure } from '../errors.js';
import type { Cancellable, Transport } from './transport.js';

export interface IdentifyOptions {
  /** Unix time in milliseconds. */
  readonly deadline: number;
  readonly isPinned?: boolean;
}

const empty = Buffer.alloc(0);

/** A Logout without a session changes nothing. It is the one RPC that returns a header to anyone, without a quorum. */
export function identify(
  transport: Pick<Transport, 'unary'>,
  { deadline, isPinned }: IdentifyOptions,
  done: (failure: CallFailure | null, header?: ResponseHeader | null) => void,
): Cancellable {
  const onEnd = (failure: CallFailure | null, response?: { header: ResponseHeader | null }) =>
    done(failure, response?.header);
  return transport.unary(authService.logout, empty, {}, deadline, onEnd, isPinned);
}
