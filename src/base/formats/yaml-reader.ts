/** Parses YAML 1.2, plus the `<<` merge key from YAML 1.1. */
import * as yaml from 'yaml';
import { limits } from '../limits.js';
import { isMapping, isScalar, type Mapping, type Node, type Scalar, stringOf, tooDeep } from './node.js';
import { Malformed } from './tree.js';
import { type ParsedYaml, parseYamlDocuments, YamlTooDeep } from './yaml-documents.js';
import { resolveYaml11, resolveYaml12 } from './yaml-scalars.js';
import { lineAt } from './yaml-spaces.js';

const TAG_PREFIX = 'tag:yaml.org,2002:';
const taggedTypes = new Map([
  ['int', 'integer'],
  ['float', 'float'],
  ['bool', 'boolean'],
  ['null', 'null'],
]);

/** Returns one node per YAML document in the text. @throws Malformed */
export function readYaml(text: string): Node[] {
  return readDocuments(text, parse(text), 'reject');
}

/**
 * Checks the syntax. Unlike `readYaml`, it accepts custom tags such as !Ref, which only the application can interpret.
 * @throws Malformed
 */
export function checkYaml(text: string): void {
  readDocuments(text, parse(text), 'accept');
}

type CustomTags = 'accept' | 'reject';

function readDocuments(text: string, { documents, offsetOf }: ParsedYaml, customTags: CustomTags): Node[] {
  const malformed = (position: number, problem: string) =>
    new Malformed(`is not valid YAML at line ${lineAt(text, offsetOf(position))}`, problem);
  const reader = new Reader(malformed, customTags);
  return documents.map(({ errors: [error], contents }) => {
    if (error) throw malformed(error.pos[0], error.message);
    return reader.document(contents);
  });
}

function parse(text: string): ParsedYaml {
  try {
    // The failsafe schema leaves scalars as text. The parser's duplicate key check is disabled because it is quadratic.
    return parseYamlDocuments(text, { schema: 'failsafe', resolveKnownTags: false, uniqueKeys: false });
  } catch (error) {
    throw error instanceof YamlTooDeep ? tooDeep() : error;
  }
}

interface Anchored {
  readonly node: Node;
  /** The number of characters (`size`) and nesting levels (`height`) that each alias of this anchor adds. */
  readonly size: number;
  readonly height: number;
}

/**
 * Converts parsed YAML to nodes. Aliases share their node but count against the limits as copies, because a few lines
 * can expand to gigabytes or form a cycle.
 */
class Reader {
  private remainingCharacters: number = limits.expandedCharacters;
  /** The deepest level reached within the current anchor. */
  private deepest = 0;
  /** Anchors by name. `value` is undefined while the anchored node is still being read. */
  private readonly anchors = new Map<string, { value?: Anchored }>();

  /** The nodes with a custom tag. They may stand for anything, as `!include` does. */
  private readonly opaque = new Set<Node>();

  constructor(
    private readonly malformed: (position: number, problem: string) => Malformed,
    private readonly customTags: CustomTags,
  ) {}

  document(contents: yaml.ParsedNode | null): Node {
    this.anchors.clear();
    return this.read(contents, 0);
  }

  private read(parsed: yaml.ParsedNode | null, depth: number): Node {
    this.spend(1);
    if (parsed === null) return plainScalar('');
    if (yaml.isAlias(parsed)) return this.alias(parsed, depth);
    if (parsed.anchor === undefined) return this.content(parsed, depth);
    const anchor: { value?: Anchored } = {};
    this.anchors.set(parsed.anchor, anchor);
    const { remainingCharacters, deepest } = this;
    this.deepest = depth;
    const node = this.content(parsed, depth);
    anchor.value = { node, size: remainingCharacters - this.remainingCharacters, height: this.deepest - depth };
    this.reach(deepest);
    return node;
  }

  private alias({ source, range }: yaml.Alias.Parsed, depth: number): Node {
    const anchor = this.anchors.get(source);
    if (!anchor) throw this.malformed(range[0], `there is no anchor &${source}`);
    if (!anchor.value) throw tooDeep();
    this.spend(anchor.value.size);
    this.reach(depth + anchor.value.height);
    return anchor.value.node;
  }

  private content(parsed: Exclude<yaml.ParsedNode, yaml.Alias.Parsed>, depth: number): Node {
    if (yaml.isScalar(parsed)) return this.scalar(parsed);
    this.reach(depth + 1);
    const items = () =>
      yaml.isMap(parsed) ? this.mapping(parsed, depth) : parsed.items.map((item) => this.read(item, depth + 1));
    const isStandard = [undefined, '!', TAG_PREFIX + (yaml.isMap(parsed) ? 'map' : 'seq')].includes(parsed.tag);
    return isStandard ? items() : this.customTagged(parsed, items);
  }

  private reach(levels: number): void {
    if (levels > limits.contentDepth) throw tooDeep();
    this.deepest = Math.max(this.deepest, levels);
  }

  private mapping({ items, range }: yaml.YAMLMap.Parsed, depth: number): Mapping {
    const mapping: Mapping = new Map();
    const explicit = new Set<string>();
    for (const pair of items) {
      const position = pair.key?.range[0] ?? range[0];
      const key = this.read(pair.key, depth + 1);
      if (!isScalar(key) && this.opaque.has(key)) {
        this.read(pair.value, depth + 1);
        continue;
      }
      if (!isScalar(key)) throw this.malformed(position, 'a key must be a scalar');
      const plainKey = key.source?.text.startsWith('!') ? undefined : key.source?.text;
      const value = this.read(pair.value, depth + 1);
      if (plainKey === '<<') {
        for (const merged of Array.isArray(value) && !this.opaque.has(value) ? value : [value]) {
          if (this.opaque.has(merged)) continue;
          if (!isMapping(merged)) throw this.malformed(position, '<< needs a mapping or a list of mappings');
          for (const [name, entry] of merged) if (!mapping.has(name)) mapping.set(name, entry);
        }
        continue;
      }
      const name = plainKey ?? key.text;
      if (explicit.has(name)) throw this.malformed(position, 'duplicated mapping key');
      explicit.add(name);
      mapping.set(name, { value, plainKey });
    }
    return mapping;
  }

  private scalar(parsed: yaml.Scalar.Parsed): Scalar {
    const text = parsed.source;
    this.spend(text.length);
    if (parsed.tag === undefined) return parsed.type === 'PLAIN' ? plainScalar(text) : stringOf(text);
    const tag = parsed.tag.replace(TAG_PREFIX, '');
    if (tag === '!' || tag === 'str') return stringOf(text);
    if (tag === 'binary' || tag === 'timestamp')
      return { ...stringOf(text), source: { format: 'YAML', text: `!!${tag} ${JSON.stringify(text)}` } };
    if (!taggedTypes.has(tag)) return this.customTagged(parsed, () => stringOf(`${parsed.tag} ${text}`));
    const plain = tag === 'float' && /^[-+]?\d+$/.test(text) ? `${text}.0` : text;
    const resolved = resolveYaml12(plain) ?? resolveYaml11(plain);
    if (!resolved || resolved.type !== taggedTypes.get(tag))
      throw this.malformed(parsed.range[0], `the value is not a valid !!${tag}`);
    return { ...resolved, source: { format: 'YAML', text: plain } };
  }

  private customTagged<T extends Node>({ tag = '', range }: yaml.ParsedNode, read: () => T): T {
    if (this.customTags === 'reject')
      throw this.malformed(range[0], `the tag ${tag.replace(TAG_PREFIX, '!!')} is not supported`);
    const node = read();
    this.opaque.add(node);
    return node;
  }

  private spend(characters: number): void {
    this.remainingCharacters -= characters;
    if (this.remainingCharacters < 0)
      throw new Malformed(`has more than ${limits.expandedCharacters} characters when its aliases are expanded`);
  }
}

function plainScalar(text: string): Scalar {
  // Some plain scalars, such as multi-line ones, are strings in every YAML version but may need quotes elsewhere in a
  // document. Drop their source text so that it is not emitted verbatim.
  if (/\n|^[-?]$|:$|^(?:---|\.\.\.)/.test(text)) return stringOf(text);
  const resolved = resolveYaml12(text);
  return { type: resolved?.type ?? 'string', text: resolved?.text ?? text, source: { format: 'YAML', text } };
}
