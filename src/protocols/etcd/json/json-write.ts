/** Encodes responses with the proto3 JSON mapping, using the proto field names. */
import type { Message } from '../../../wire/proto/schema.js';
import { type FieldKind, type MessageShape, shapeOf } from './json-shape.js';

/**
 * Converts a protobuf-encoded message to JSON. Zero fields are omitted, 64-bit numbers become strings, bytes become
 * base64, and enums use their names.
 */
export function writeMessage<Out extends object>(message: Message<never, Out>, bytes: Buffer): string {
  return JSON.stringify(writeFields(shapeOf(message.name), message.decode(bytes)));
}

function writeFields(shape: MessageShape, message: object): object {
  const values = new Map<string, unknown>(Object.entries(message));
  const object: Record<string, unknown> = {};
  for (const { name, repeated, oneof, value } of shape.fields) {
    const given = values.get(name);
    if (given === undefined || given === null) continue;
    if (repeated) {
      const list = given as readonly unknown[];
      if (list.length > 0) object[name] = list.map((item) => writeValue(value, item));
    } else if (oneof.length > 0 || !isZero(value, given)) object[name] = writeValue(value, given);
  }
  return object;
}

/**
 * Whether a field has its default value. Message fields have explicit presence, so an empty message is still emitted.
 */
function isZero({ kind }: FieldKind, given: unknown): boolean {
  switch (kind) {
    case 'message':
      return false;
    case 'bytes':
      return (given as Buffer).length === 0;
    case 'integer':
    case 'enum':
      return Number(given) === 0;
    case 'string':
      return given === '';
    case 'bool':
      return given === false;
  }
}

function writeValue(value: FieldKind, given: unknown): unknown {
  switch (value.kind) {
    case 'message':
      return writeFields(value.shape, given as object);
    case 'bytes':
      return (given as Buffer).toString('base64');
    case 'enum':
      return value.names.get(given as number) ?? given;
    default:
      // The decoder already returns 64-bit integers as strings and other integers as numbers.
      return given;
  }
}
