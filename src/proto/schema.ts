/**
 * The one place that turns messages into bytes and back. Types and definitions are generated from `proto/` (npm run gen); protobufjs
 * compiles a coder when it is first used. Hot calls use them directly: no proto-loader conversion of objects.
 */

import protobuf from 'protobufjs/light.js';
import { AssertionFailure } from '../base/assert.js';
import { asBuffer } from '../base/bytes.js';
import { tooManyElements } from '../base/limit-errors.js';
import { packageFile } from '../base/package.js';
import { DecodeError } from './decode-error.js';
import { exceedsElements } from './element-count.js';

/** The folder with the .proto files. */
export const protoDirectory = packageFile('proto');

const noBytes = Buffer.alloc(0);

/** Coder of one message type: `In` is what may be given to encode, `Out` what decode returns. */
export interface Message<In extends object, Out extends object> {
  readonly name: string;
  encode(value: In): Buffer;
  /**
   * @param maxElements fields and list items at any depth; give it for the requests of callers
   * @throws DecodeError when the bytes are not such a message; QuorateError REQUEST_TOO_LARGE
   */
  decode(bytes: Uint8Array, maxElements?: number): Out;
}

/** A method of a gRPC service with its coders; the shape grpc-js wants for clients and servers. */
export interface Method<Req extends object, ReqOut extends object, Res extends object, ResOut extends object> {
  readonly service: string;
  readonly path: string;
  readonly requestStream: boolean;
  readonly responseStream: boolean;
  readonly request: Message<Req, ReqOut>;
  readonly response: Message<Res, ResOut>;
}

/** A field of a message type. */
export interface Field {
  /** As messages have it in this process. */
  readonly name: string;
  /** `string`, `bytes`, `bool`, `int64`, …; of a map that of its values. */
  readonly type: string;
  /** Name of the message type that it holds, if it does. */
  readonly message: string | undefined;
  readonly shape: 'one' | 'list' | 'map';
}

/** What tools/definitions.mjs makes of .proto files. */
interface Definitions {
  /** JSON of a Definition, by the full names of outermost messages and enums. */
  readonly types: Readonly<Record<string, string>>;
  /** By path. */
  readonly methods: Readonly<
    Record<string, { request: string; response: string; requestStream: boolean; responseStream: boolean }>
  >;
}

interface Definition {
  readonly json: protobuf.IType | protobuf.IEnum;
  readonly uses: readonly string[];
}

export interface SchemaOptions {
  readonly definitions: Definitions;
  readonly reader: new (bytes: Buffer) => protobuf.Reader;
  /** What a decoded message shows for an absent 64-bit number. */
  readonly zero: number | string;
}

/** The messages and services of some .proto files. */
export class Schema {
  private readonly root = new protobuf.Root();
  private readonly defined = new Set<string>();

  constructor(private readonly options: SchemaOptions) {}

  type(name: string): protobuf.Type {
    const added = this.define(name);
    if (added.length > 0) this.root.resolveAll();
    this.prepare(added);
    return this.root.lookupType(`.${name}`);
  }

  /** Adds a type and all that it uses, as far as they are not there. */
  private define(name: string): protobuf.ReflectionObject[] {
    const text = this.options.definitions.types[name];
    if (text === undefined || this.defined.has(name)) return [];
    this.defined.add(name);
    const { json, uses }: Definition = JSON.parse(text);
    const dot = name.lastIndexOf('.');
    const own = name.slice(dot + 1);
    const type = 'values' in json ? protobuf.Enum.fromJSON(own, json) : protobuf.Type.fromJSON(own, json);
    this.root.define(name.slice(0, dot)).add(type);
    return [type, ...uses.flatMap((used) => this.define(used))];
  }

  message<In extends object, Out extends object>(name: string): Message<In, Out> {
    let known: protobuf.Type | undefined;
    const type = () => (known ??= this.type(name));
    const { reader: Reader } = this.options;
    return {
      name,
      encode: (value) => type().encode(value).finish() as Buffer,
      decode(bytes, maxElements) {
        const buffer = asBuffer(bytes);
        try {
          if (maxElements === undefined || !exceedsElements(type(), buffer, maxElements))
            return type().decode(new Reader(buffer)) as object as Out;
        } catch (error) {
          if (error instanceof DecodeError) throw error;
          throw new DecodeError(`not a ${name}: ${error instanceof Error ? error.message : String(error)}`);
        }
        throw tooManyElements(maxElements);
      },
    };
  }

  fields(name: string): readonly Field[] {
    return this.type(name).fieldsArray.map(({ name, type, resolvedType, repeated, map }) => ({
      name,
      type,
      message: resolvedType instanceof protobuf.Type ? resolvedType.fullName.slice(1) : undefined,
      shape: map ? 'map' : repeated ? 'list' : 'one',
    }));
  }

  method<Req extends object, ReqOut extends object, Res extends object, ResOut extends object>(
    service: string,
    name: string,
    request: Message<Req, ReqOut>,
    response: Message<Res, ResOut>,
  ): Method<Req, ReqOut, Res, ResOut> {
    const path = `/${service}/${name}`;
    const found = this.options.definitions.methods[path];
    if (!found) throw new AssertionFailure(`${service} has no method ${name}`);
    if (found.request !== request.name || found.response !== response.name)
      throw new AssertionFailure(`${service}.${name} has other message types`);
    return {
      service,
      path,
      requestStream: found.requestStream,
      responseStream: found.responseStream,
      request,
      response,
    };
  }

  /**
   * Sets what a decoded message shows for an absent field, as the generated types say: zero for an int64 (protobufjs would show a Long), an empty Buffer for
   * bytes (protobufjs would show an array), and undefined for a field with presence (protobufjs would show the type's default).
   */
  private prepare(types: readonly protobuf.ReflectionObject[]): void {
    for (const nested of types) {
      if (nested instanceof protobuf.Type) {
        compileOnUse(nested);
        const prototype = nested.ctor.prototype as Record<string, unknown>;
        for (const field of nested.fieldsArray) {
          if (field.partOf) prototype[field.name] = undefined;
          else if (field.long && !field.repeated) prototype[field.name] = this.options.zero;
          else if (field.type === 'bytes' && !field.repeated) prototype[field.name] = noBytes;
        }
      }
      if (nested instanceof protobuf.Namespace) this.prepare(nested.nestedArray);
    }
  }
}

/** Left alone, protobufjs compiles five functions of a type as soon as one is called, and three of them are never needed. */
function compileOnUse(type: protobuf.Type): void {
  const { Reader, Writer, util } = protobuf;
  const scope = { Reader, Writer, util, types: type.fieldsArray.map(({ resolvedType }) => resolvedType) };
  type.encode = (...given) => Object.assign(type, { encode: protobuf.encoder(type)(scope) }).encode(...given);
  type.decode = (...given) => Object.assign(type, { decode: protobuf.decoder(type)(scope) }).decode(...given);
}
