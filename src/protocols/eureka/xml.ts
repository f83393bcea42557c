/** Eureka's XML mirrors its JSON tree: the key `@x` is attribute x, and `$` is the element's text. */
import { parseXml, XmlElement, XmlText } from '@rgrove/parse-xml';

type Tree = string | number | undefined | { readonly [name: string]: Tree };

export function writeXml(name: string, tree: Tree): string {
  if (tree === undefined) return '';
  const tag = escapedName(name);
  if (typeof tree !== 'object') return `<${tag}>${escapedText(String(tree))}</${tag}>`;
  let attributes = '';
  let content = '';
  for (const [key, inner] of Object.entries(tree)) {
    // Metadata keys are user data, even if they look like `$` or `@x`.
    const isMarkup = name !== 'metadata' || key === '@class';
    if (isMarkup && key === '$') content += escapedText(String(inner));
    else if (isMarkup && key.startsWith('@')) attributes += ` ${key.slice(1)}="${escapedText(String(inner))}"`;
    else content += writeXml(isMarkup && key === 'overriddenStatus' ? 'overriddenstatus' : key, inner);
  }
  return `<${tag}${attributes}>${content}</${tag}>`;
}

/**
 * Parses XML into a tree. The parser loads no DTD and expands only XML's predefined entities.
 * @throws Error
 */
export function readXml(text: string): Tree {
  const { root } = parseXml(text);
  return root ? { [root.name]: treeOf(root) } : undefined;
}

function treeOf(element: XmlElement): Tree {
  const children = element.children.filter((child) => child instanceof XmlElement);
  if (element.name === 'metadata' && children.length > 0) return Object.fromEntries(children.map(metadataEntry));
  if (children.length > 0) return Object.fromEntries(children.map((child) => [plainName(child.name), treeOf(child)]));
  const { enabled } = element.attributes;
  const text = element.text.trim();
  return enabled === undefined ? text : { $: text, '@enabled': enabled };
}

/** As in Eureka, the value is the element's own text, without attributes and nested elements. */
function metadataEntry({ name, children }: XmlElement): [string, string] {
  const texts = children.map((child) => (child instanceof XmlText ? child.text : ''));
  return [plainName(name), texts.join('').trim()];
}

/** Escapes an element name like XStream, which Eureka uses to write XML. */
function escapedName(name: string): string {
  return name.replace(/^[^A-Za-z]|[^A-Za-z0-9.-]/g, (character) =>
    character === '_' ? '__' : `_.${character.charCodeAt(0).toString(16).padStart(4, '0')}`,
  );
}

function plainName(name: string): string {
  return name.replace(/__|_\.([0-9a-f]{4})/g, (_all, code?: string) =>
    code === undefined ? '_' : String.fromCharCode(Number.parseInt(code, 16)),
  );
}

/** Characters that XML 1.0 cannot represent. */
const unwritable = /[^\t\n\r -\uD7FF\uE000-\uFFFD\u{10000}-\u{10FFFF}]/gu;
const entities: Readonly<Record<string, string>> = {
  '&': '&amp;',
  '<': '&lt;',
  '>': '&gt;',
  '"': '&quot;',
  '\r': '&#13;',
};

function escapedText(text: string): string {
  return text.replace(unwritable, '\uFFFD').replace(/[&<>"\r]/g, (character) => entities[character] ?? character);
}
