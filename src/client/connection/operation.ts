/** Names the operation in the errors that the client raises itself. A member's errors already name their subject. */
import { QuorateError } from '../../base/errors.js';
import type { Method } from '../../wire/proto/schema.js';

/** The request fields that identify a target. Other fields may hold secrets. */
const targetFields = ['namespace', 'service', 'key', 'id', 'name'];

/** Prefixes the message, as in "config.put prod/db failed: …". The original error becomes the cause. */
export function withOperation(
  error: QuorateError,
  method: Method<object, object, object, object>,
  request: Buffer,
): QuorateError {
  const [, service = '', rpc = ''] = /(\w+)Service\/(\w+)$/.exec(method.path) ?? [];
  const operation = `${lowerFirst(service)}.${lowerFirst(rpc)} ${targetOf(method.request.decode(request))}`.trimEnd();
  return new QuorateError(error.reason, `${operation} failed: ${error.message}`, error.metadata, { cause: error });
}

/** Returns the message without the operation, for text that describes a member instead of a request. */
export function withoutOperation({ message, cause }: QuorateError): string {
  return cause instanceof QuorateError ? cause.message : message;
}

function targetOf(request: object): string {
  const subject: object = Reflect.get(request, 'instance') ?? request;
  const parts = targetFields.map((field): unknown => Reflect.get(subject, field));
  return parts.filter((part) => typeof part === 'string' && part !== '').join('/');
}

function lowerFirst(name: string): string {
  return name.charAt(0).toLowerCase() + name.slice(1);
}
