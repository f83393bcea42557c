/**
 * The last field of a Command identifies the caller. It is omitted for anonymous callers, so a command without it gets
 * the fewest permissions.
 */
import { ANONYMOUS, type Principal } from '../../base/ids.js';
import { varintLength } from '../../wire/proto/varint.js';
import { WireWriter } from '../../wire/proto/wire-writer.js';

const PRINCIPAL = 100;
export const principalTag = PRINCIPAL << 3;

export function principalBytes(principal: Principal): number {
  return principal === ANONYMOUS ? 0 : varintLength(principalTag) + varintLength(principal);
}

export function writePrincipal(writer: WireWriter, principal: Principal): void {
  writer.numberField(PRINCIPAL, principal);
}

export function withPrincipal(command: Uint8Array, principal: Principal): Uint8Array {
  if (principal === ANONYMOUS) return command;
  const writer = new WireWriter(command.length + principalBytes(principal));
  writer.bytes(command);
  writePrincipal(writer, principal);
  return writer.written;
}
