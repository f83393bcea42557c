/** A protobuf encoder that also writes what does not fit the schema. */
import { readdirSync } from 'node:fs';
import path from 'node:path';
import protobuf from 'protobufjs';
import { present } from '../../../src/base/assert.js';
import { packageFile } from '../../../src/base/package.js';
import { type Fields, fieldsOf, isFields, isList, toBytes, toInteger, type Value } from '../value.js';

const protoDirectory = packageFile('proto');
const root = new protobuf.Root();
root.resolvePath = (_origin, file) => path.resolve(protoDirectory, file);
for (const folder of ['quorate/v1', 'etcd', 'xds'])
  root.loadSync(readdirSync(path.join(protoDirectory, folder)).map((file) => `${folder}/${file}`));
root.resolveAll();

export interface Rpc {
  readonly path: string;
  readonly request: protobuf.Type;
  readonly response: protobuf.Type;
  readonly streams: boolean;
}

/** @param name such as `etcdserverpb.KV/Put` */
export function rpcNamed(name: string): Rpc {
  const [service = '', method = ''] = name.split('/');
  const found = present(root.lookupService(service).methods[method], `${name} is a method`);
  return {
    path: `/${name}`,
    request: present(found.resolvedRequestType ?? undefined, 'types are resolved'),
    response: present(found.resolvedResponseType ?? undefined, 'types are resolved'),
    streams: found.responseStream === true,
  };
}

/** Adds the scalar fields that `sample` leaves out, with their defaults, so that they are mutated too. */
export function withDefaults(type: protobuf.Type, sample: Fields): Fields {
  const entries = type.fieldsArray.flatMap((field): [string, Value][] => {
    const { name, resolvedType } = field;
    const given = sample[name];
    if (resolvedType instanceof protobuf.Type) {
      const complete = (inner: Value) => withDefaults(resolvedType, fieldsOf(inner));
      return given === undefined ? [] : [[name, isList(given) ? given.map(complete) : complete(given)]];
    }
    if (given !== undefined) return [[name, given]];
    if (field.partOf || field.repeated || field.map) return [];
    return [[name, field.type === 'bool' ? false : /^(?:string|bytes)$/.test(field.type) ? '' : 0]];
  });
  return Object.fromEntries(entries);
}

/** The wire type follows the value rather than the schema, so a mistyped value gets the wrong wire type. */
export function encode(type: protobuf.Type | undefined, message: Fields): Buffer {
  const parts = Object.entries(message).flatMap(([name, value]) => {
    const field = type?.fieldsArray.find((each) => each.name === name);
    if (!field?.map || !isFields(value)) return encodeField(field?.id ?? 1_000, value, field);
    return Object.entries(value).flatMap(([key, inner]) =>
      delimited(field.id, Buffer.concat([...encodeField(1, key), ...encodeField(2, inner)])),
    );
  });
  return Buffer.concat(parts);
}

/** Returns undefined if the bytes are not such a message. */
export function decode(type: protobuf.Type, bytes: Buffer): object | undefined {
  try {
    return type.toObject(type.decode(bytes), { longs: String });
  } catch {
    return undefined;
  }
}

/** The message as etcd's JSON gateway takes it. Text beyond Latin-1 is left as it is, to serve as invalid base64. */
export function withBase64(type: protobuf.Type, message: Value): Value {
  if (isList(message)) return message.map((inner) => withBase64(type, inner));
  if (!isFields(message)) return message;
  const entries = Object.entries(message).map(([name, value]) => {
    const field = type.fieldsArray.find((each) => each.name === name);
    if (field?.resolvedType instanceof protobuf.Type) return [name, withBase64(field.resolvedType, value)];
    const isBytes = field?.type === 'bytes' && typeof value === 'string' && toBytes(value).length === value.length;
    return [name, isBytes ? toBytes(value).toString('base64') : value];
  });
  return Object.fromEntries(entries);
}

function encodeField(id: number, value: Value, field?: protobuf.Field): Buffer[] {
  const type = field?.resolvedType;
  if (value === null) return [];
  if (isList(value)) return value.flatMap((inner) => encodeField(id, inner, field));
  if (isFields(value)) return delimited(id, encode(type instanceof protobuf.Type ? type : undefined, value));
  if (typeof value === 'string') return delimited(id, toBytes(value));
  if (typeof value === 'number' && field?.type === 'double')
    return [varint(BigInt(id * 8 + 1)), Buffer.from(protobuf.Writer.create().double(value).finish())];
  return [varint(BigInt(id * 8)), varint(toInteger(value))];
}

function delimited(id: number, bytes: Buffer): Buffer[] {
  return [varint(BigInt(id * 8 + 2)), varint(BigInt(bytes.length)), bytes];
}

function varint(value: bigint): Buffer {
  const bytes: number[] = [];
  let rest = BigInt.asUintN(64, value);
  for (; rest > 127n; rest >>= 7n) bytes.push(Number(rest & 127n) | 128);
  return Buffer.from([...bytes, Number(rest)]);
}
