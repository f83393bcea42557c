/** Resolves the types of src/member/formats.ts with the compiler, which checks only what it is asked about. */
import { readdirSync, readFileSync } from 'node:fs';
import path from 'node:path';
import type { Node } from 'typescript/ast';
import * as is from 'typescript/ast/is';
import {
  API,
  type Checker,
  ElementFlags,
  type Project,
  SignatureKind,
  SymbolFlags,
  type Type,
  TypeFlags,
  type Symbol as TypeSymbol,
} from 'typescript/sync';

export const formatsModule = 'src/member/formats.ts';

/** The value of an optional field that is left out. JSON has no `undefined`. */
export const absent = 'absent';

export interface JsonType {
  /** The name of its interface or alias, if it has one. */
  readonly name?: string | undefined;
  /** Each is a composite, `absent`, a primitive such as `string`, or a literal as JSON. */
  readonly alternatives: readonly (string | Composite)[];
}

export interface Composite {
  readonly kind: 'object' | 'array' | 'tuple';
  readonly name: string | undefined;
  readonly fields: Field[];
}

export interface Field {
  /** A property's name or a tuple's index. It is `*` for the items of an array and the values of a map. */
  readonly name: string;
  readonly comment: string;
  readonly type: JsonType;
}

export interface Group {
  readonly name: string;
  readonly comment: string;
  readonly formats: readonly Field[];
}

/** A place in the state machine that writes named records. */
export interface RecordWriter {
  readonly file: string;
  /** Undefined if it is no constant. */
  readonly prefix: string | undefined;
  /** Undefined if the writer serializes the value itself. */
  readonly type: JsonType | undefined;
}

export interface Declarations {
  readonly groups: readonly Group[];
  readonly writers: readonly RecordWriter[];
}

/** @param root a checkout whose protobuf types have been generated */
export function readDeclarations(root: string): Declarations {
  const inRoot = (file: string) => path.resolve(root, file).replaceAll(path.sep, '/');
  const configFile = inRoot('tools/formats/tsconfig.json');
  const api = new API({ cwd: root });
  try {
    const project = api.createSnapshot({ openProjects: [configFile] }).getConfiguredProject(configFile);
    const source = project?.program.getSourceFile(inRoot(formatsModule));
    const module = source && project?.checker.getSymbolAtLocation(source);
    const formats = module && project?.checker.getMemberInModuleExports(module, 'Formats');
    if (!project || !formats) throw new Error(`${formatsModule} does not export Formats`);
    const errors = project.program.getSemanticDiagnostics(inRoot(formatsModule)).map(({ text }) => text);
    if (errors.length > 0) throw new Error([`${formatsModule} does not compile`, ...errors].join('\n- '));
    const resolver = new Resolver(project.checker);
    const groups = resolver.fieldsOf(project.checker.getDeclaredTypeOfSymbol(formats), 'Formats');
    return {
      groups: groups.map(({ name, comment, type }) => ({
        name,
        comment,
        formats: type.alternatives.flatMap((each) => (typeof each === 'string' ? [] : each.fields)),
      })),
      writers: filesThatWriteRecords(root).flatMap((file) => writersIn(project, resolver, file, inRoot(file))),
    };
  } finally {
    api.close();
  }
}

const primitives: readonly (readonly [TypeFlags, string])[] = [
  [TypeFlags.Undefined | TypeFlags.Void, absent],
  [TypeFlags.Null, 'null'],
  [TypeFlags.String | TypeFlags.TemplateLiteral, 'string'],
  [TypeFlags.Number, 'number'],
  [TypeFlags.Unknown | TypeFlags.NonPrimitive, 'unknown'],
];

class Resolver {
  /** A composite is added before its fields are resolved, so a recursive type refers to itself. */
  private readonly composites = new Map<number, Composite>();

  constructor(private readonly checker: Checker) {}

  /** @param at the place of the type, for errors */
  resolve(type: Type, at: string, isOptional = false): JsonType {
    const members = type.isUnionType() ? type.getTypes() : [type];
    const all = members.filter(({ flags }) => !(flags & TypeFlags.Never)).map((each) => this.alternativeOf(each, at));
    const alternatives = new Set(isOptional ? [...all, absent] : all);
    if (alternatives.has('true') && alternatives.delete('false') && alternatives.delete('true'))
      alternatives.add('boolean');
    return { name: type.isUnionType() ? nameOf(type) : undefined, alternatives: [...alternatives] };
  }

  fieldsOf(type: Type, at: string): Field[] {
    const properties = this.checker.getPropertiesOfType(type);
    const types = properties.length > 0 ? this.checker.getTypeOfSymbol(properties) : [];
    const named = properties.map((property, index) => this.fieldOf(property, types[index], `${at}.${property.name}`));
    const entries = this.checker.getIndexInfosOfType(type).slice(0, 1);
    return [...named, ...entries.map(({ valueType }) => this.itemOf('*', valueType, at))];
  }

  private fieldOf(property: TypeSymbol, type: Type | undefined, at: string): Field {
    if (!type) throw new Error(`${at} has no type`);
    return {
      name: property.name,
      comment: this.checker.getDocumentationCommentOfSymbol(property),
      type: this.resolve(type, at, Boolean(property.flags & SymbolFlags.Optional)),
    };
  }

  private itemOf(name: string, type: Type, at: string, isOptional = false): Field {
    return { name, comment: '', type: this.resolve(type, `${at}[${name}]`, isOptional) };
  }

  private alternativeOf(type: Type, at: string): string | Composite {
    if (type.isLiteralType() && !type.isBigIntLiteralType()) return JSON.stringify(type.value);
    const primitive = primitives.find(([flags]) => type.flags & flags);
    if (primitive) return primitive[1];
    const known = this.composites.get(type.id);
    if (known) return known;
    // A brand exists only for the compiler.
    const branded = type.isIntersectionType() && type.getTypes().find((each) => !each.isObjectType());
    if (branded) return this.alternativeOf(branded, at);
    if (/^(?:Uint8Array|Buffer)$/.test(type.getSymbol()?.name ?? '')) return 'bytes';
    const hasFields = type.isObjectType() || type.isIntersectionType();
    if (!hasFields || this.checker.getSignaturesOfType(type, SignatureKind.Call).length > 0)
      throw new Error(`${at} has the type ${this.checker.typeToString(type)}, which JSON cannot hold`);
    const kind = this.checker.isTupleType(type) ? 'tuple' : this.checker.isArrayType(type) ? 'array' : 'object';
    const composite: Composite = { kind, name: kind === 'array' ? undefined : nameOf(type), fields: [] };
    this.composites.set(type.id, composite);
    composite.fields.push(...(kind === 'object' ? this.fieldsOf(type, at) : this.itemsOf(type, at)));
    return composite;
  }

  private itemsOf(type: Type, at: string): Field[] {
    if (!type.isTypeReference()) throw new Error(`${at} is no array`);
    return this.checker.getTypeArguments(type).map((item, index) => {
      const flags = type.isTupleType() ? (type.getTarget().elementFlags[index] ?? 0) : ElementFlags.Rest;
      const name = flags & ElementFlags.Variable ? '*' : String(index);
      return this.itemOf(name, item, at, Boolean(flags & ElementFlags.Optional));
    });
  }
}

/** The name of a generic type, such as Omit, says nothing about its instance. */
function nameOf(type: Type): string | undefined {
  const alias = type.getAliasSymbol();
  if (alias) return type.getAliasTypeArguments().length === 0 ? alias.name : undefined;
  return type.isClassOrInterface() ? type.getSymbol()?.name : undefined;
}

/** The classes that store named records. Each takes the prefix second, and has the value as its type parameter. */
const recordStores = ['RecordMap', 'FairLog'];
const writesRecords = new RegExp(`new (?:${recordStores.join('|')})\\b|(?<!readonly )kind: 'named'`);

function filesThatWriteRecords(root: string): string[] {
  const folder = 'src/core';
  return readdirSync(path.join(root, folder), { recursive: true, encoding: 'utf8' })
    .map((file) => `${folder}/${file.replaceAll(path.sep, '/')}`)
    .filter((file) => file.endsWith('.ts') && writesRecords.test(readFileSync(path.join(root, file), 'utf8')))
    .sort();
}

function writersIn({ program, checker }: Project, resolver: Resolver, file: string, fullPath: string): RecordWriter[] {
  const writers: RecordWriter[] = [];
  const prefixOf = (node: Node | undefined): string | undefined => {
    const type = node && checker.getTypeAtLocation(node);
    if (type?.isStringLiteralType()) return type.value;
    if (node && is.isBinaryExpression(node)) return prefixOf(node.left);
    return node && is.isTemplateExpression(node)
      ? node.head.text || prefixOf(node.templateSpans[0]?.expression)
      : undefined;
  };
  const visit = (node: Node): void => {
    if (is.isClassDeclaration(node) && recordStores.includes(node.name?.text ?? '')) return;
    if (is.isNewExpression(node) && is.isIdentifier(node.expression) && recordStores.includes(node.expression.text)) {
      const store = checker.getTypeAtLocation(node);
      const [value] = store?.isTypeReference() ? checker.getTypeArguments(store) : [];
      writers.push({ file, prefix: prefixOf(node.arguments?.[1]), type: value && resolver.resolve(value, file) });
    } else if (is.isObjectLiteralExpression(node)) {
      const initializerOf = (name: string) =>
        node.properties
          .filter(is.isPropertyAssignment)
          .find((each) => is.isIdentifier(each.name) && each.name.text === name)?.initializer;
      const kind = initializerOf('kind');
      if (kind && is.isStringLiteral(kind) && kind.text === 'named')
        writers.push({ file, prefix: prefixOf(initializerOf('name')), type: undefined });
    }
    node.forEachChild(visit);
  };
  program.getSourceFile(fullPath)?.forEachChild(visit);
  return writers;
}
