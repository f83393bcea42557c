/**
 * Errors and explanations that the state machine produces. They are replicated state, so they consist of a message ID
 * and parameters, and members format them for clients (see displayText). Below feature level 17 they are stored as
 * English text, which records from that time keep for good. A "stored message" is a string in either form.
 */
import { type Catalog, catalog } from './catalog.js';
import { legacyCatalog } from './legacy-catalog.js';

/** The JSON of a Tree. */
export type Message = string & { readonly brand: 'Message' };

/** A message ID and its parameters. The ID "legacy" stands for English text from an older record. */
type Tree = readonly [id: string, ...parameters: Parameter[]];
type Parameter = string | number | boolean | Tree;

/** Accepts nested() for a text parameter, and rejects a Message, which would be shown as JSON. */
type Arguments<List> = {
  [At in keyof List]: string extends List[At] ? (string & { readonly brand?: never }) | Tree : List[At];
};

export function message<Id extends keyof Catalog>(id: Id, ...parameters: Arguments<Parameters<Catalog[Id]>>): Message {
  return JSON.stringify([id, ...(parameters as Parameter[])]) as Message;
}

/** Wraps text that a member or a user wrote. It is shown unchanged. */
export function verbatim(text: string): Message {
  return message('verbatim', text);
}

/** Adds outside error text to an explanation. */
export function quoting(explanation: Message, quote: string): Message {
  return message('quoting', nested(explanation), quote);
}

/** Returns the error text that `quoting` has added, or ''. */
export function quoteOf(stored: string): string {
  const [id, , quote] = nested(stored);
  return id === 'quoting' ? String(quote) : '';
}

/** Parses a stored message, for use as a parameter of another. */
export function nested(stored: string): Tree {
  if (!stored.startsWith('["')) return ['legacy', stored];
  try {
    return JSON.parse(stored) as Tree;
  } catch {
    return ['legacy', stored];
  }
}

/** Formats a stored message in the wording that every version agrees on. */
export function legacyText(stored: string): string {
  return format(nested(stored), legacyTemplates);
}

/**
 * Strips consumers' and servers' error text from a stored explanation, because it may quote any document in the
 * release. Webhook events store the result, so changing it requires a feature level.
 */
export function withoutQuote(stored: string): string {
  const tree = nested(stored);
  return tree[0] === 'legacy' ? beforeQuote(stored) : JSON.stringify(unquoted(tree));
}

function unquoted(parameter: Parameter): Parameter {
  if (typeof parameter === 'string') return beforeQuote(parameter);
  if (!isTree(parameter)) return parameter;
  const [id, ...parameters] = parameter;
  if (id === 'finding') return parameter;
  return id === 'quoting' ? unquoted(parameters[0] ?? '') : [id, ...parameters.map(unquoted)];
}

function isTree(parameter: Parameter): parameter is Tree {
  return Array.isArray(parameter);
}

/** Below feature level 20, a quote can be part of the text. */
function beforeQuote(text: string): string {
  return text.replace(/ \(.*/s, '');
}

type Template = (...parameters: never[]) => string;

const legacyTemplates = new Map<string, Template>(
  Object.entries({ ...catalog, ...legacyCatalog, legacy: catalog.verbatim }),
);

/** Formats a message. An unknown ID is shown with its parameters. */
export function format([id, ...parameters]: Tree, templates: ReadonlyMap<string, Template>): string {
  const values = parameters.map((each) => (isTree(each) ? format(each, templates) : each));
  return templates.get(id)?.(...(values as never[])) ?? [id, ...values].join(' ');
}
