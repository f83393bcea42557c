/** The reference of the stored and replicated JSON: a table for each group of formats, then the types that they name. */
import { fileURLToPath } from 'node:url';
import {
  absent,
  type Composite,
  type Field,
  formatsModule,
  type Group,
  type JsonType,
  readDeclarations,
} from '../formats/declarations.js';
import { codeBlock, page, prose, root, table } from './markdown.js';

export const formatsPage = 'docs/reference/stored-formats.md';

const headings: Readonly<Record<string, readonly [title: string, column: string]>> = {
  commands: ['Commands', 'Command'],
  logFields: ['Other JSON in the log', 'Field'],
  namedRecords: ['Named records', 'Prefix'],
  keys: ['Keys', 'Key or prefix'],
  peerQueries: ['Peer queries', 'Topic'],
  peerResults: ['Results of peer queries', 'Topic'],
  other: ['Other formats', 'Format'],
  messages: ['Messages', 'ID'],
};

export function formatsReference(groups: readonly Group[] = readDeclarations(fileURLToPath(root)).groups): string {
  const printer = new Printer();
  const tables = groups.flatMap(({ name, comment, formats }) => {
    const [title, column] = headings[name] ?? [name, 'Name'];
    const rows = formats
      .toSorted((a, b) => (a.name < b.name ? -1 : 1))
      .map((each) => [`\`${each.name}\``, printer.cell(each.type), prose(each.comment)]);
    const columns = rows.some(([, , text]) => text) ? 3 : 2;
    const cut = (row: string[]) => row.slice(0, columns);
    return [`## ${title}`, prose(comment), table(cut([column, 'Value', 'Description']), rows.map(cut))];
  });
  return page('Stored formats', formatsModule, [
    'Members store, replicate and exchange this JSON. It is internal, and [Storage](../internals/storage.md) describes ' +
      'the files around it. A released field, value or key prefix never changes. An addition needs a ' +
      '[feature level](../internals/replication.md#feature-levels), unless older members can ignore it. `npm test` ' +
      'compares the formats with the last release: it rejects a change, and an addition without a level or a reason.',
    ...tables,
    '## Types',
    'Only the fields are stored. The names of these types may change.',
    ...printer.definitions(),
  ]);
}

/** Prints types in TypeScript's notation. A named type is printed as its name, and defined once. */
class Printer {
  private readonly named = new Map<string, JsonType['alternatives']>();

  cell(type: JsonType): string {
    const text = this.type(type, undefined);
    return this.named.has(text) ? `[${text}](#${text.toLowerCase()}-type)` : `\`${text}\``;
  }

  definitions(): string[] {
    const sections: (readonly [string, string])[] = [];
    // A definition can name further types, which the iteration then reaches.
    for (const [name, alternatives] of this.named) sections.push([name, this.definition(alternatives)]);
    return sections
      .sort(([a], [b]) => a.localeCompare(b, 'en'))
      .flatMap(([name, code]) => [`### ${name} type`, codeBlock('typescript', `type ${name} =${code};`)]);
  }

  private definition(alternatives: JsonType['alternatives']): string {
    const [first, ...others] = alternatives;
    if (typeof first === 'object' && others.length === 0) return ` ${this.body(first, '')}`;
    const objects = alternatives
      .filter((each) => typeof each !== 'string')
      .filter(({ kind, name }) => kind === 'object' && !name);
    if (objects.length < alternatives.length) return ` ${this.type({ alternatives }, '')}`;
    // The compiler repeats the fields that a union is intersected with in each variant.
    const textOf = (field: Field) => this.field(field, undefined);
    const isCommon = (field: Field) =>
      objects.every(({ fields }) => fields.some((each) => textOf(each) === textOf(field)));
    const common = objects[0]?.fields.filter(isCommon) ?? [];
    const variants = objects.map(
      ({ fields }) =>
        `\n  | ${this.object(
          fields.filter((each) => !isCommon(each)),
          '    ',
        )}`,
    );
    return common.length > 0 ? ` ${this.object(common, '')} & (${variants.join('')}\n)` : variants.join('');
  }

  /** @param indent that of the current line, or undefined to print on one line */
  private type({ name, alternatives }: JsonType, indent: string | undefined): string {
    const present = alternatives.filter((each) => each !== absent);
    if (name && present.length > 1) return this.reference(name, present);
    const texts = present.map((each) => {
      if (typeof each === 'string') return each;
      return each.name ? this.reference(each.name, [each]) : this.body(each, indent);
    });
    return texts.join(' | ') || 'never';
  }

  /** Different types can have the same name in the source. */
  private reference(name: string, alternatives: JsonType['alternatives']): string {
    for (let number = 1; ; number++) {
      const label = name.replace('__Output', '') + (number > 1 ? number : '');
      const known = this.named.get(label) ?? alternatives;
      if (known.length !== alternatives.length || known.some((each) => !alternatives.includes(each))) continue;
      this.named.set(label, known);
      return label;
    }
  }

  private body({ kind, fields }: Composite, indent: string | undefined): string {
    if (kind === 'object') return this.object(fields, indent);
    const items = fields.map(({ name, type }) => {
      const text = this.type(type, indent);
      if (name !== '*') return type.alternatives.includes(absent) ? `${text}?` : text;
      const list = /^\w+$/.test(text) ? `${text}[]` : `Array<${text}>`;
      return kind === 'tuple' ? `...${list}` : list;
    });
    return kind === 'tuple' ? `[${items.join(', ')}]` : items.join('');
  }

  private object(fields: readonly Field[], indent: string | undefined): string {
    if (fields.length === 0) return '{}';
    const line = `{ ${fields.map((each) => this.field(each, undefined)).join('; ')} }`;
    if (indent === undefined || (line.length < 80 && !fields.some(({ comment }) => comment))) return line;
    const inner = `${indent}  `;
    const lines = fields.flatMap((each) => [
      ...(each.comment ? [`${inner}/** ${each.comment.replace(/\s+/g, ' ').trim()} */`] : []),
      `${inner}${this.field(each, inner)};`,
    ]);
    return ['{', ...lines, `${indent}}`].join('\n');
  }

  private field({ name, type }: Field, indent: string | undefined): string {
    if (name === '*') return `[key: string]: ${this.type(type, indent)}`;
    const key = /^\w+$/.test(name) ? name : JSON.stringify(name);
    return `${key}${type.alternatives.includes(absent) ? '?' : ''}: ${this.type(type, indent)}`;
  }
}
