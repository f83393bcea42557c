/**
 * Builds the descriptors that protoc would produce (google/protobuf/descriptor.proto). Supports proto3 without
 * extensions.
 */
import protobuf from 'protobufjs';
import { present } from '../../base/assert.js';

/** A parsed .proto file whose type names are not resolved yet. */
export interface ParsedFile {
  readonly name: string;
  readonly package: string;
  readonly imports: readonly string[];
  /** The imports that are marked `public`. */
  readonly publicImports?: readonly string[];
  readonly root: protobuf.Root;
}

/** Resolves a type name used within a scope. @returns the fully qualified name, without a leading dot */
export type Resolve = (name: string, scope: string) => { readonly name: string; readonly isEnum: boolean };

/** FieldDescriptorProto.Type */
const scalarTypes: Readonly<Record<string, number>> = {
  double: 1,
  float: 2,
  int64: 3,
  uint64: 4,
  int32: 5,
  fixed64: 6,
  fixed32: 7,
  bool: 8,
  string: 9,
  bytes: 12,
  uint32: 13,
  sfixed32: 15,
  sfixed64: 16,
  sint32: 17,
  sint64: 18,
};
const messageType = 11;
const enumType = 14;
/** FieldDescriptorProto.Label */
const optional = 1;
const repeated = 3;

/** The fields of a FileDescriptorProto. */
export function fileDescriptor(file: ParsedFile, resolve: Resolve): object {
  const space = file.package === '' ? file.root : file.root.lookup(file.package);
  const nested = space instanceof protobuf.Namespace ? space.nestedArray : [];
  return {
    name: file.name,
    package: file.package,
    dependency: file.imports,
    publicDependency: file.publicImports?.map((name) => file.imports.indexOf(name)),
    messageType: typesOf(nested).map((type) => messageDescriptor(type, resolve)),
    enumType: enumsOf(nested).map(enumDescriptor),
    service: nested
      .filter((each) => each instanceof protobuf.Service)
      .map((service) => serviceDescriptor(service, resolve)),
    options: optionsOf(space),
    syntax: 'proto3',
  };
}

function typesOf(nested: readonly protobuf.ReflectionObject[]): protobuf.Type[] {
  return nested.filter((each) => each instanceof protobuf.Type);
}

function enumsOf(nested: readonly protobuf.ReflectionObject[]): protobuf.Enum[] {
  return nested.filter((each) => each instanceof protobuf.Enum);
}

function messageDescriptor(type: protobuf.Type, resolve: Resolve): object {
  const { fieldsArray: fields, oneofsArray, nestedArray, reserved = [] } = type;
  // Each `optional` field has a synthetic oneof, which must come after the declared ones.
  const oneofs = [...oneofsArray.filter((each) => !isSynthetic(each)), ...oneofsArray.filter(isSynthetic)];
  const maps = fields.filter((field) => field instanceof protobuf.MapField);
  return {
    name: type.name,
    field: fields.map((field) => fieldDescriptor(field, oneofs, resolve)),
    nestedType: [
      ...maps.map((field) => entryDescriptor(field, resolve)),
      ...typesOf(nestedArray).map((each) => messageDescriptor(each, resolve)),
    ],
    enumType: enumsOf(nestedArray).map(enumDescriptor),
    oneofDecl: oneofs.map(({ name }) => ({ name })),
    // In a message descriptor, the end of a reserved range is exclusive.
    reservedRange: rangesOf(reserved).map(([start, end]) => ({ start, end: end + 1 })),
    reservedName: reserved.filter((each) => typeof each === 'string'),
    options: optionsOf(type),
  };
}

function isSynthetic(oneof: protobuf.OneOf): boolean {
  return oneof.fieldsArray.some(isOptional);
}

function isOptional(field: protobuf.Field): boolean {
  return field.options?.proto3_optional === true;
}

function rangesOf(reserved: readonly (number[] | string)[]): (readonly [number, number])[] {
  return reserved.flatMap((each) =>
    typeof each === 'string' ? [] : [[each[0] ?? 0, each[1] ?? each[0] ?? 0] as const],
  );
}

function fieldDescriptor(field: protobuf.Field, oneofs: readonly protobuf.OneOf[], resolve: Resolve): object {
  const scope = scopeOf(field);
  const isMap = field.map;
  return {
    name: field.name,
    number: field.id,
    label: isMap || field.repeated ? repeated : optional,
    ...(isMap
      ? { type: messageType, typeName: `.${scope}.${entryName(field.name)}` }
      : typeOf(field.type, scope, resolve)),
    oneofIndex: field.partOf ? oneofs.indexOf(field.partOf) : undefined,
    jsonName: field.options?.json_name ?? jsonName(field.name),
    options: optionsOf(field),
    proto3Optional: isOptional(field) || undefined,
  };
}

/** Builds the synthetic entry message of a map field. On the wire, a map is a list of these. */
function entryDescriptor(field: protobuf.MapField, resolve: Resolve): object {
  const part = (name: string, number: number, type: string): object => ({
    name,
    number,
    label: optional,
    ...typeOf(type, scopeOf(field), resolve),
    jsonName: name,
  });
  return {
    name: entryName(field.name),
    field: [part('key', 1, field.keyType), part('value', 2, field.type)],
    options: { mapEntry: true },
  };
}

function typeOf(name: string, scope: string, resolve: Resolve): object {
  const scalar = scalarTypes[name];
  if (scalar !== undefined) return { type: scalar };
  const found = resolve(name, scope);
  return { type: found.isEnum ? enumType : messageType, typeName: `.${found.name}` };
}

function enumDescriptor(type: protobuf.Enum): object {
  const { reserved = [] } = type;
  return {
    name: type.name,
    value: Object.entries(type.values).map(([name, number]) => ({
      name,
      number,
      options: camelCased(type.valuesOptions?.[name]),
    })),
    reservedRange: rangesOf(reserved).map(([start, end]) => ({ start, end })),
    reservedName: reserved.filter((each) => typeof each === 'string'),
    options: optionsOf(type),
  };
}

function serviceDescriptor(service: protobuf.Service, resolve: Resolve): object {
  const scope = service.fullName.slice(1);
  return {
    name: service.name,
    method: service.methodsArray.map((method) => ({
      name: method.name,
      inputType: `.${resolve(method.requestType, scope).name}`,
      outputType: `.${resolve(method.responseType, scope).name}`,
      options: optionsOf(method),
      clientStreaming: method.requestStream || undefined,
      serverStreaming: method.responseStream || undefined,
    })),
    options: optionsOf(service),
  };
}

function scopeOf(field: protobuf.ReflectionObject): string {
  return present(field.parent, 'a field is in a message').fullName.slice(1);
}

/** Keys that the parser stores as field options, but that are separate fields in a descriptor. */
const noOptions = new Set(['proto3_optional', 'json_name']);

function optionsOf(object: protobuf.ReflectionObject | null): object | undefined {
  return camelCased(object?.options);
}

function camelCased(options: Readonly<Record<string, unknown>> | undefined): object | undefined {
  const own = Object.entries(options ?? {}).filter(([name]) => !noOptions.has(name));
  if (own.length === 0) return undefined;
  return Object.fromEntries(own.map(([name, value]) => [protobuf.util.camelCase(name), value]));
}

/** `api_key` → `apiKey` */
function jsonName(name: string): string {
  return name.replace(/_+(.?)/g, (_all, next: string) => next.toUpperCase());
}

/** `api_key` → `ApiKeyEntry` */
function entryName(name: string): string {
  return `${name.replace(/(?:^|_+)(.?)/g, (_all, next: string) => next.toUpperCase())}Entry`;
}
