/** A set of .proto files and their imports, for gRPC server reflection. */
import { readFileSync } from 'node:fs';
import protobuf from 'protobufjs';
import { AssertionFailure, present } from '../../base/assert.js';
import { load } from '../../base/load.js';
import { fileDescriptor, type ParsedFile, type Resolve } from './descriptors.js';

export class DescriptorSet {
  /** Fully qualified service names. */
  readonly services: readonly string[];
  private readonly files = new Map<string, ParsedFile>();
  /** The defining file of each symbol: services, methods, messages, fields, enums and enum values. */
  private readonly symbols = new Map<string, ParsedFile>();
  private readonly types = new Map<string, { readonly name: string; readonly isEnum: boolean }>();
  private readonly encoded = new Map<string, Buffer>();

  /** @param pathOf resolves an import name to a file path */
  constructor(
    names: readonly string[],
    private readonly pathOf: (name: string) => string,
  ) {
    const services: string[] = [];
    for (const name of names) this.add(name);
    for (const file of this.files.values()) this.index(file, file.root, services);
    this.services = services.sort();
  }

  /** Returns the descriptors of a file and its transitive imports, or undefined if the file is unknown. */
  withImports(name: string): Buffer[] | undefined {
    if (!this.files.has(name)) return undefined;
    const names = new Set([name]);
    // The set grows during iteration, which yields the transitive closure.
    for (const each of names) for (const imported of this.files.get(each)?.imports ?? []) names.add(imported);
    return Array.from(names, (each) => this.descriptor(each));
  }

  /** Returns the name of the file that defines a symbol. */
  fileOf(symbol: string): string | undefined {
    return this.symbols.get(symbol)?.name;
  }

  isMessage(name: string): boolean {
    return this.types.get(name)?.isEnum === false;
  }

  private add(name: string): void {
    if (this.files.has(name)) return;
    const file = parsed(name, this.pathOf);
    this.files.set(name, file);
    for (const imported of file.imports) this.add(imported);
  }

  private index(file: ParsedFile, object: protobuf.ReflectionObject, services: string[]): void {
    const name = object.fullName.slice(1);
    const isEnum = object instanceof protobuf.Enum;
    if (isEnum || object instanceof protobuf.Type) this.types.set(name, { name, isEnum });
    if (object instanceof protobuf.Service) {
      services.push(name);
      for (const method of object.methodsArray) this.symbols.set(`${name}.${method.name}`, file);
    }
    if (object instanceof protobuf.Type)
      for (const field of object.fieldsArray) this.symbols.set(`${name}.${field.name}`, file);
    // In protobuf, enum values are siblings of their enum, not children.
    if (isEnum) for (const value of Object.keys(object.values)) this.symbols.set(`${parentOf(name)}${value}`, file);
    const isPackage = object.constructor === protobuf.Namespace || object instanceof protobuf.Root;
    if (!isPackage) this.symbols.set(name, file);
    if (object instanceof protobuf.Namespace)
      for (const nested of object.nestedArray) this.index(file, nested, services);
  }

  private descriptor(name: string): Buffer {
    const known = this.encoded.get(name);
    if (known) return known;
    const { FileDescriptorProto } = load(
      'protobufjs/ext/descriptor',
    ) as typeof import('protobufjs/ext/descriptor/index.js');
    const file = present(this.files.get(name), `${name} is loaded`);
    const made = FileDescriptorProto.encode(FileDescriptorProto.fromObject(fileDescriptor(file, this.resolve)));
    const bytes = Buffer.from(made.finish());
    this.encoded.set(name, bytes);
    return bytes;
  }

  /** Resolves a type name, starting from the innermost scope. */
  private readonly resolve: Resolve = (name, scope) => {
    if (name.startsWith('.')) return present(this.types.get(name.slice(1)), `${name} is a type`);
    for (let within = `${scope}.`; ; within = parentOf(within.slice(0, -1))) {
      const found = this.types.get(within + name);
      if (found) return found;
      if (within === '') throw new AssertionFailure(`${name}, used in ${scope}, is not a type`);
    }
  };
}

/** Returns the enclosing scope with a trailing dot, or an empty string at the top level. */
function parentOf(name: string): string {
  return name.slice(0, name.lastIndexOf('.') + 1);
}

function parsed(name: string, pathOf: (name: string) => string): ParsedFile {
  // Well-known types, such as google/protobuf/any.proto, are built into protobufjs.
  const common = protobuf.common.get(name);
  if (common) return { name, package: 'google.protobuf', imports: [], root: protobuf.Root.fromJSON(common) };
  const text = readFileSync(pathOf(name), 'utf8');
  // protobufjs does not report which imports are public.
  const publicImports = Array.from(text.matchAll(/^import public "(.+)";/gm), ([, imported = '']) => imported);
  const file = protobuf.parse(text, new protobuf.Root(), { keepCase: true });
  return { name, package: file.package ?? '', imports: file.imports ?? [], publicImports, root: file.root };
}
