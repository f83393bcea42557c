/** Describes message types for the proto3 JSON mapping. Each description is derived once from the schema. */
import protobuf from 'protobufjs';
import { AssertionFailure } from '../../../base/assert.js';
import { etcdSchema } from '../../../wire/proto/etcd-schema.js';

export type FieldKind =
  | { readonly kind: 'message'; readonly shape: MessageShape }
  | {
      readonly kind: 'enum';
      readonly numbers: ReadonlyMap<string, number>;
      readonly names: ReadonlyMap<number, string>;
    }
  | { readonly kind: 'integer'; readonly type: IntegerType }
  | { readonly kind: 'bytes' | 'string' | 'bool' };

export type IntegerType = 'int64' | 'uint64' | 'int32' | 'uint32';

export interface FieldShape {
  /** The proto field name, which responses use. */
  readonly name: string;
  /** The camelCase name, which requests may also use. */
  readonly camelName: string;
  readonly repeated: boolean;
  /** The names of all fields in this field's oneof, including its own. Empty if it is not in a oneof. */
  readonly oneof: readonly string[];
  readonly value: FieldKind;
}

export interface MessageShape {
  /** The fields in declaration order. */
  readonly fields: readonly FieldShape[];
}

const shapes = new Map<protobuf.Type, MessageShape>();

/** @param name the fully qualified name, such as `etcdserverpb.PutRequest` */
export function shapeOf(name: string): MessageShape {
  return shapeOfType(etcdSchema.type(name));
}

function shapeOfType(type: protobuf.Type): MessageShape {
  const known = shapes.get(type);
  if (known) return known;
  const fields: FieldShape[] = [];
  const shape = { fields };
  // Cache the shape before resolving its fields, because message types can be recursive (a txn can contain txns).
  shapes.set(type, shape);
  for (const field of type.fieldsArray) fields.push(fieldShape(field));
  return shape;
}

function fieldShape(field: protobuf.Field): FieldShape {
  field.resolve();
  return {
    name: field.name,
    camelName: field.name.replace(/_([a-z\d])/g, (_match, letter: string) => letter.toUpperCase()),
    repeated: field.repeated,
    oneof: field.partOf?.oneof ?? [],
    value: kindOf(field),
  };
}

function kindOf(field: protobuf.Field): FieldKind {
  const { resolvedType, type } = field;
  if (resolvedType instanceof protobuf.Type) return { kind: 'message', shape: shapeOfType(resolvedType) };
  if (resolvedType instanceof protobuf.Enum) {
    const entries = Object.entries(resolvedType.values);
    return {
      kind: 'enum',
      numbers: new Map(entries),
      names: new Map(entries.map(([name, number]) => [number, name])),
    };
  }
  switch (type) {
    case 'int64':
    case 'uint64':
    case 'int32':
    case 'uint32':
      return { kind: 'integer', type };
    case 'bytes':
    case 'string':
    case 'bool':
      return { kind: type };
    default:
      throw new AssertionFailure(`the JSON mapping does not support type ${type} of ${field.fullName}`);
  }
}
