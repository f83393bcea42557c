import protobuf from 'protobufjs/light.js';

const LENGTH_DELIMITED = 2;
/** The same nesting limit as protobufjs. */
const maxDepth = 100;

/**
 * Whether an encoded message has more fields and list items than the limit, at any depth. It is checked before
 * decoding, which can allocate an object for every two bytes of input.
 * @throws Error if the message is malformed
 */
export function exceedsElements(type: protobuf.Type, bytes: Buffer, maxElements: number): boolean {
  if (bytes.length <= maxElements) return false;
  const reader = protobuf.Reader.create(bytes);
  let left = maxElements;

  const walk = (
    message: protobuf.Type | undefined,
    mapValue: protobuf.Field | undefined,
    end: number,
    depth: number,
  ) => {
    if (depth > maxDepth) throw new Error('maximum nesting depth exceeded');
    while (reader.pos < end && --left >= 0) {
      const tag = reader.uint32();
      const field = message ? message.fieldsById[tag >>> 3] : tag >>> 3 === 2 ? mapValue : undefined;
      // protobufjs reads a known field by its declared type, whatever wire type the tag claims.
      if (!field) reader.skipType(tag & 7);
      else if (message && field.map) walk(undefined, field, reader.uint32() + reader.pos, depth + 1);
      else if (field.resolvedType instanceof protobuf.Type)
        walk(field.resolvedType, undefined, reader.uint32() + reader.pos, depth + 1);
      else if (field.type === 'string' || field.type === 'bytes') reader.skipType(LENGTH_DELIMITED);
      else if (field.repeated && (tag & 7) === LENGTH_DELIMITED) {
        // A packed number takes at least one byte.
        const length = reader.uint32();
        left -= length;
        reader.skip(length);
      } else reader.skipType(wireTypes[field.type] ?? 0);
    }
  };
  walk(type, undefined, bytes.length, 0);
  return left < 0;
}

const wireTypes: Readonly<Record<string, number | undefined>> = protobuf.types.basic;
