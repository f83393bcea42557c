/** The gRPC reference: the services and messages of proto/quorate/v1, with their comments. */
import { readdirSync } from 'node:fs';
import protobuf from 'protobufjs';
import { page, prose, read, root, table } from './markdown.js';

const directory = 'proto/quorate/v1';

export function grpcReference(): string {
  const schema = new protobuf.Root();
  for (const file of readdirSync(new URL(directory, root)).sort())
    protobuf.parse(read(`${directory}/${file}`), schema, { keepCase: true, alternateCommentMode: true });
  const definitions = descendants(schema.resolveAll());
  return page('gRPC API reference', directory, [
    `Generate a client for any language from [${directory}](../../${directory}). Members also serve gRPC reflection\n` +
      'and `grpc.health.v1`. Failed calls carry a [reason](errors.md).',
    'For Go, run `protoc -I proto --go_out=. --go-grpc_out=. proto/quorate/v1/*.proto`, which writes the package\n' +
      '`quoratev1` to `quorate/v1`. With `--java_out`, the classes are in `io.quorate.v1`. To decode errors, use\n' +
      "your language's package for `google.rpc`, or generate both files in `proto/google/rpc`.",
    '## General rules',
    ...generalRules(),
    '## Services',
    ...definitions.filter((each) => each instanceof protobuf.Service).flatMap(service),
    '## Messages',
    ...definitions.filter((each) => each instanceof protobuf.Type).flatMap(message),
    '## Enums',
    ...definitions.filter((each) => each instanceof protobuf.Enum).flatMap(enumeration),
  ]);
}

/** The comment at the top of common.proto, which has headings, paragraphs and lists. */
function generalRules(): string[] {
  const [header = ''] = read(`${directory}/common.proto`).split('\n\n');
  return header
    .replace(/^\/\/ ?/gm, '')
    .split('\n\n')
    .map((block) =>
      block
        .replace(/^# /, '### ')
        .split(/\n(?=- )/)
        .map(prose)
        .join('\n'),
    );
}

function descendants(object: protobuf.ReflectionObject): protobuf.ReflectionObject[] {
  const children = 'nestedArray' in object ? (object as protobuf.Namespace).nestedArray : [];
  return [object, ...children.flatMap(descendants)];
}

const nameOf = (object: protobuf.ReflectionObject) => object.fullName.replace('.quorate.v1.', '');
const comment = (object: protobuf.ReflectionObject) => prose(object.comment ?? '');
const heading = (object: protobuf.ReflectionObject) => [`### ${nameOf(object)}`, comment(object)];

function link(type: protobuf.ReflectionObject | null): string {
  return type ? `[${nameOf(type)}](#${nameOf(type).toLowerCase().replaceAll('.', '')})` : '';
}

function service(definition: protobuf.Service): string[] {
  const rows = definition.methodsArray.map((method) => [
    `\`${method.name}\``,
    `${method.requestStream ? 'stream ' : ''}${link(method.resolvedRequestType)}`,
    `${method.responseStream ? 'stream ' : ''}${link(method.resolvedResponseType)}`,
    comment(method),
  ]);
  return [...heading(definition), table(['Method', 'Request', 'Response', 'Description'], rows)];
}

function message(definition: protobuf.Type): string[] {
  const rows = definition.fieldsArray.map((field) => [`\`${field.name}\``, typeOf(field), comment(field)]);
  return [...heading(definition), table(['Field', 'Type', 'Description'], rows) || 'No fields.'];
}

function typeOf(field: protobuf.Field): string {
  const type = link(field.resolvedType) || field.type;
  if (field instanceof protobuf.MapField) return `map of ${field.keyType} to ${type}`;
  if (field.repeated) return `repeated ${type}`;
  if (field.options?.proto3_optional) return `optional ${type}`;
  return field.partOf ? `${type}, in oneof \`${field.partOf.name}\`` : type;
}

function enumeration(definition: protobuf.Enum): string[] {
  const rows = Object.keys(definition.values).map((name) => [`\`${name}\``, prose(definition.comments[name] ?? '')]);
  return [...heading(definition), table(['Value', 'Description'], rows)];
}
