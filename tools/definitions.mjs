/**
 * Parses the .proto files at build time for src/wire/proto/schema.ts, and writes their bindings.
 * Arguments: the schema name, `keep` or `camel` for the case of field names, and the files.
 */
import { writeFileSync } from 'node:fs';
import path from 'node:path';
import protobuf from 'protobufjs';
import { bindings } from './bindings.mjs';

const [name, fieldCase, ...files] = process.argv.slice(2);
const root = new protobuf.Root();
root.resolvePath = (_origin, target) => path.join('proto', target);
root.loadSync(files, { keepCase: fieldCase === 'keep' }).resolveAll();

const nameOf = (object) => object.fullName.slice(1);
const outermost = (type) => (type.parent instanceof protobuf.Type ? outermost(type.parent) : type);
const usedBy = (type) => [
  ...(type.fieldsArray ?? []).flatMap(({ resolvedType }) => (resolvedType ? nameOf(outermost(resolvedType)) : [])),
  ...(type.nestedArray ?? []).flatMap(usedBy),
];

const types = {};

function collect(object) {
  if (object instanceof protobuf.Type || object instanceof protobuf.Enum)
    types[nameOf(object)] = JSON.stringify({ json: object.toJSON(), uses: [...new Set(usedBy(object))] });
  else object.nestedArray.forEach(collect);
}

collect(root);
writeFileSync(
  `src/wire/proto/gen/${name}-definitions.ts`,
  `export const definitions = ${JSON.stringify(types, undefined, 1)};\n`,
);
for (const [module, source] of bindings(root, name)) writeFileSync(`src/wire/proto/gen/${module}.ts`, source);
