/** Detects breaking changes between two versions of the .proto files. */
import path from 'node:path';
import protobuf from 'protobufjs';
import { protoFiles } from '../../raw.js';

interface Field {
  readonly name: string;
  readonly type: string;
  readonly oneof: string;
}
/** A message's fields by number, or a service's methods or an enum's values by name. */
type Shape =
  | { readonly kind: 'message'; readonly fields: ReadonlyMap<string, Field> }
  | { readonly kind: 'service' | 'enum'; readonly names: ReadonlyMap<string, string> };

type Renames = Readonly<Record<string, string>>;

/**
 * The internal messages that were renamed after the last release, by their released name. Names are not sent or stored, but many
 * messages travel in a `bytes` field, so nothing else says which one must keep the structure of which.
 */
const renamedMessages: Renames = {};

/** Returns a full name, with the current name in place of that of a renamed message. */
function currentNameOf({ fullName }: protobuf.ReflectionObject, renames: Renames): string {
  return fullName.replace(/(?<=^\.quorate\.internal\.)\w+/, (name) => renames[name] ?? name);
}

/** Returns the shape of every service, message and enum by its current full name. */
export function shapesOf(directory: string, renames = renamedMessages): Map<string, Shape> {
  const root = new protobuf.Root();
  const resolve = root.resolvePath.bind(root);
  root.resolvePath = (from, target) =>
    target.startsWith('google/protobuf/') ? resolve(from, target) : path.resolve(directory, target);
  root.loadSync(protoFiles(directory), { keepCase: true });
  root.resolveAll();
  const shapes = new Map<string, Shape>();
  const visit = (node: protobuf.ReflectionObject) => {
    const shape = shapeOf(node, renames);
    const name = (node instanceof protobuf.Service ? node.fullName : currentNameOf(node, renames)).slice(1);
    if (shape && !name.startsWith('google.protobuf')) shapes.set(name, shape);
    if (node instanceof protobuf.Namespace) for (const nested of node.nestedArray) visit(nested);
  };
  visit(root);
  return shapes;
}

function shapeOf(node: protobuf.ReflectionObject, renames: Renames): Shape | undefined {
  if (node instanceof protobuf.Service)
    return {
      kind: 'service',
      names: new Map(node.methodsArray.map((method) => [method.name, signatureOf(method, renames)])),
    };
  if (node instanceof protobuf.Enum)
    return { kind: 'enum', names: new Map(Object.entries(node.values).map(([name, value]) => [name, String(value)])) };
  if (node instanceof protobuf.Type)
    return {
      kind: 'message',
      fields: new Map(node.fieldsArray.map((field) => [String(field.id), fieldOf(field, renames)])),
    };
  return undefined;
}

function signatureOf(method: protobuf.Method, renames: Renames): string {
  const side = (type: protobuf.Type | null, isStream = false) =>
    `${isStream ? 'stream ' : ''}${type && currentNameOf(type, renames)}`;
  return `${side(method.resolvedRequestType, method.requestStream)} -> ${side(method.resolvedResponseType, method.responseStream)}`;
}

function fieldOf(field: protobuf.Field, renames: Renames): Field {
  const key = field instanceof protobuf.MapField ? `map by ${field.keyType} of ` : '';
  const type = `${key}${field.repeated ? 'repeated ' : ''}${field.resolvedType ? currentNameOf(field.resolvedType, renames) : field.type}`;
  return { name: field.name, type, oneof: field.partOf?.name ?? '' };
}

/**
 * Lists the breaking changes to one shape. Internal fields and enum values may be renamed, because only their numbers,
 * types and labels are sent or stored.
 */
export function breaksIn(name: string, before: Shape, after: Shape | undefined): string[] {
  const namesCount = !name.startsWith('quorate.internal');
  if (after?.kind !== before.kind) return [after ? `is a ${after.kind}, not a ${before.kind}` : 'is gone'];
  if (before.kind === 'message')
    return after.kind === 'message' ? fieldBreaks(before.fields, after.fields, namesCount) : [];
  if (after.kind === 'message') return [];
  return [...before.names].flatMap(([each, was]) => {
    const is = after.names.get(each);
    if (is === was || (before.kind === 'enum' && !namesCount && [...after.names.values()].includes(was))) return [];
    return is === undefined ? [`${each} is gone`] : [`${each} is ${is}, not ${was}`];
  });
}

function fieldBreaks(
  before: ReadonlyMap<string, Field>,
  after: ReadonlyMap<string, Field>,
  namesCount: boolean,
): string[] {
  return [...before].flatMap(([number, was]) => {
    const is = after.get(number);
    if (!is) return [`field ${was.name} = ${number} is gone`];
    const found: string[] = [];
    if (is.type !== was.type) found.push(`field ${was.name} = ${number} is a ${is.type}, not a ${was.type}`);
    if (namesCount && is.name !== was.name) found.push(`field ${number} is called ${is.name}, not ${was.name}`);
    // An optional field is in a oneof of its own. Either way, the field is then sent even with its default value.
    if (namesCount ? is.oneof !== was.oneof : !is.oneof !== !was.oneof)
      found.push(`field ${was.name} is in oneof "${is.oneof}", not "${was.oneof}"`);
    return found;
  });
}
