/** The native API and what members write and send. 64-bit numbers are numbers: ids and revisions of ours are safe integers. */
import { definitions } from './gen/native-definitions.js';
import { NumberReader } from './number-reader.js';
import { type Field, type Message, type Method, Schema } from './schema.js';

export type { Field };

const schema = new Schema({ definitions, reader: NumberReader, zero: 0 });

export function message<In extends object, Out extends object>(name: string): Message<In, Out> {
  return schema.message(name);
}

/** The fields of a message, as the .proto files have them. */
export function fieldsOf(name: string): readonly Field[] {
  return schema.fields(name);
}

export function method<Req extends object, ReqOut extends object, Res extends object, ResOut extends object>(
  service: string,
  name: string,
  request: Message<Req, ReqOut>,
  response: Message<Res, ResOut>,
): Method<Req, ReqOut, Res, ResOut> {
  return schema.method(service, name, request, response);
}
