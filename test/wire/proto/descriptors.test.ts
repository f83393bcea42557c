/** Descriptors, held against those that protoc makes. */
import { readFileSync } from 'node:fs';
import { cp, mkdir, mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import descriptor from 'protobufjs/ext/descriptor/index.js';
import { describe, expect, test } from 'vitest';
import { pathOf, publicFiles } from '../../../src/server/grpc/reflection.js';
import { DescriptorSet } from '../../../src/wire/proto/descriptor-set.js';
import { protoFiles } from '../../compat/raw.js';
import { missingTool, runTool } from '../../support/tool.js';

const files = path.join(import.meta.dirname, 'files');
const protoDirectory = path.join(import.meta.dirname, '../../../proto');
const missing = missingTool('protoc', 'protobuf-compiler');
if (missing !== undefined) console.warn(missing);

interface FileDescriptor {
  readonly name: string;
}

/** What protoc has written, by the names of the files. Those of protobuf itself have options that say nothing here. */
function byName(set: Uint8Array): Map<string, object> {
  const { file } = descriptor.FileDescriptorSet.toObject(descriptor.FileDescriptorSet.decode(set)) as {
    file: readonly FileDescriptor[];
  };
  return new Map(file.filter(({ name }) => !name.startsWith('google/protobuf/')).map((each) => [each.name, each]));
}

function descriptorOf(set: DescriptorSet, name: string): object {
  const [bytes] = set.withImports(name) ?? [];
  if (!bytes) throw new Error(`there is no file ${name}`);
  return descriptor.FileDescriptorProto.toObject(descriptor.FileDescriptorProto.decode(bytes));
}

/**
 * `shapes.binpb` is made anew so, in `test/wire/proto/files`:
 * protoc -I. --descriptor_set_out=shapes.binpb shapes/v1/other.proto shapes/v1/shapes.proto
 */
describe('everything that a .proto file may have', () => {
  const expected = byName(readFileSync(path.join(files, 'shapes.binpb')));
  const set = new DescriptorSet(['shapes/v1/shapes.proto'], (name) => path.join(files, name));

  test.each([...expected.keys()])('%s', (name) => {
    expect(descriptorOf(set, name)).toEqual(expected.get(name));
  });

  test('comes with all that it imports', () => {
    const names = (set.withImports('shapes/v1/shapes.proto') ?? []).map(
      (bytes) => (descriptor.FileDescriptorProto.decode(bytes) as object as FileDescriptor).name,
    );
    expect(names).toEqual(['shapes/v1/shapes.proto', 'shapes/v1/other.proto', 'google/protobuf/duration.proto']);
  });
});

describe('the public files', () => {
  const set = new DescriptorSet(publicFiles, pathOf);
  /** Every file of the package but the internal ones, and the listed ones that come from other packages. */
  const onDisk = protoFiles(protoDirectory).filter((name) => !name.startsWith('quorate/internal/'));
  const names = [...new Set([...onDisk, ...publicFiles])].sort();

  test('are all served by reflection', () => {
    expect(names.filter((name) => set.withImports(name) === undefined)).toEqual([]);
  });

  test.skipIf(missing !== undefined)('are as protoc understands them', async () => {
    const directory = await mkdtemp(path.join(tmpdir(), 'quorate-protoc-'));
    try {
      for (const name of names) {
        await mkdir(path.join(directory, path.dirname(name)), { recursive: true });
        await cp(pathOf(name), path.join(directory, name));
      }
      const out = path.join(directory, 'all.binpb');
      const args = [`-I${directory}`, '--include_imports', `--descriptor_set_out=${out}`, ...names];
      expect(await runTool('protoc', args)).toMatchObject({ code: 0 });
      const expected = byName(await readFile(out));
      expect([...expected.keys()].sort()).toEqual(names);
      for (const [name, file] of expected) expect(descriptorOf(set, name)).toEqual(file);
    } finally {
      await rm(directory, { recursive: true, force: true });
    }
  });
});
