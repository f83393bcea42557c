/** Plain-value trees of documents and schemas for the validator, and JSON Pointers (RFC 6901) into them. */

export type Tree = null | boolean | number | string | Tree[] | Branch;

/** An object without a prototype, so that `__proto__` and `constructor` are ordinary keys. */
export interface Branch {
  [key: string]: Tree;
}

/** A syntax error, as an editor shows it. */
export interface SyntaxProblem {
  /** Counting from 1. */
  readonly line: number;
  readonly message: string;
}

/**
 * A parse or serialization error. The message is meant to follow the document's name, as in "app.json is not valid
 * JSON".
 */
export class Malformed extends Error {
  /** @param detail may quote the document's content */
  constructor(
    message: string,
    readonly detail = '',
    readonly problem?: SyntaxProblem,
  ) {
    super(message);
  }
}

export function isBranch(tree: Tree | undefined): tree is Branch {
  return typeof tree === 'object' && tree !== null && Object.getPrototypeOf(tree) === null;
}

export function branchOf(entries: Iterable<readonly [string, Tree]>): Branch {
  const branch: Branch = Object.create(null);
  for (const [key, value] of entries) branch[key] = value;
  return branch;
}

export function childPointer(pointer: string, key: string | number): string {
  return `${pointer}/${String(key).replaceAll('~', '~0').replaceAll('/', '~1')}`;
}

export function keysOf(pointer: string): string[] {
  return pointer
    .split('/')
    .slice(1)
    .map((key) => key.replaceAll('~1', '/').replaceAll('~0', '~'));
}

export function child(tree: Tree | undefined, key: string): Tree | undefined {
  if (Array.isArray(tree)) return tree[Number(key)];
  return isBranch(tree) ? tree[key] : undefined;
}

export function valueAt(tree: Tree, pointer: string): Tree | undefined {
  return keysOf(pointer).reduce<Tree | undefined>(child, tree);
}

/**
 * Truncates text and replaces control characters, because error messages are sent in headers and printed to terminals.
 */
export function truncate(text: string, maxLength = 128): string {
  const kept = text
    .slice(0, maxLength)
    .replace(/[\t\r\n]/g, ' ')
    .replace(/[\p{Cc}\p{Cs}]/gu, '\uFFFD');
  return text.length > maxLength ? `${kept}…` : kept;
}

/** Returns a truncated JSON preview of a value. */
export function preview(tree: Tree | undefined, numberText: (value: number) => string = String): string {
  const json = JSON.stringify(tree ?? null);
  const exact = json.replace(/"(?:[^"\\]|\\.)*"|(-?\d[\de.+-]*)/g, (token, number) =>
    number ? numberText(Number(number)) : token,
  );
  return truncate(typeof tree === 'number' ? numberText(tree) : exact, 64);
}
