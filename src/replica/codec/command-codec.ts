/** Encodes and decodes the commands in the Raft log (proto/quorate/internal/command.proto). */
import { asBuffer } from '../../base/bytes.js';
import { ANONYMOUS, type Principal } from '../../base/ids.js';
import type { CommandRequest } from '../../core/machine/batch.js';
import { type Command, commandFromMessage, commandToMessage } from '../../core/machine/commands/all.js';
import * as wire from '../../wire/proto/gen/internal.js';
import { decodeBulk, encodeBulk, isBulk } from './bulk-codec.js';
import { withPrincipal } from './principal-codec.js';
import { encodePut } from './put-codec.js';
import { emptyTxn, encodeTxn } from './txn-codec.js';

/** A no-op that replaces a canceled command, so that the sequence numbers have no gap. */
export const noopCommand: Uint8Array = Buffer.alloc(0);
const noop: CommandRequest = { command: emptyTxn, requestId: '' };

export function encodeCommand(command: Command, requestId: string, principal = ANONYMOUS, fingerprint = 0): Uint8Array {
  if (command.kind === 'put') return encodePut(command, requestId, principal, fingerprint);
  if (command.kind === 'txn') return encodeTxn(command, requestId, principal, fingerprint);
  if (command.kind === 'bulk') return withPrincipal(encodeBulk(command), principal);
  const message = commandToMessage(command);
  if (requestId !== '') message.requestId = requestId;
  if (fingerprint !== 0) message.requestFingerprint = fingerprint;
  if (principal !== ANONYMOUS) message.principal = principal;
  return wire.Command.encode(message);
}

/** @throws DecodeError if the bytes are not a valid command */
export function decodeCommand(bytes: Uint8Array): CommandRequest {
  if (bytes.length === 0) return noop;
  if (isBulk(bytes)) return decodeBulk(asBuffer(bytes));
  const message = wire.Command.decode(bytes);
  const principal = (message.principal as Principal) || undefined;
  const fingerprint = message.requestFingerprint || undefined;
  return { command: commandFromMessage(message) ?? noop.command, requestId: message.requestId, fingerprint, principal };
}
