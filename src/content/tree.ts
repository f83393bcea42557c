/** Parsed documents, of whatever format, and JSON Pointers (RFC 6901) into them. */
import { limits } from '../base/limits.js';

export type Tree = null | boolean | number | string | KeptScalar | Tree[] | Branch;

/** Without a prototype: `__proto__` and `constructor` are keys like others. */
export interface Branch {
  [key: string]: Tree;
}

/** On its way into the format that it came from: a date or float of TOML, or the text of an unquoted scalar of YAML. */
export class KeptScalar {
  constructor(readonly value: Date | number | string) {}
}

/** Completes "DOCUMENT …". */
export class Malformed extends Error {
  /** @param detail may quote from the document */
  constructor(
    message: string,
    readonly detail = '',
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

/**
 * Copies what a parser has made, within the limits: aliases of YAML let a few lines stand for gigabytes, or for a circle.
 * @throws Malformed
 */
export function treeOf(parsed: unknown, scalar = (value: unknown) => value as Tree): Tree {
  let room: number = limits.expandedCharacters;
  const spend = (characters: number): void => {
    room -= characters;
    if (room < 0)
      throw new Malformed(`has more than ${limits.expandedCharacters} characters when its aliases are written out`);
  };
  const copy = (value: unknown, depth: number): Tree => {
    if (value instanceof KeptScalar) {
      spend(1 + String(value.value).length);
      return value;
    }
    // With the least punctuation that any value has.
    spend(2 + (typeof value === 'string' ? value.length : 0));
    if (typeof value !== 'object' || value === null || value instanceof Date) return scalar(value);
    if (depth >= limits.contentDepth) throw new Malformed(`is nested more than ${limits.contentDepth} deep`);
    if (Array.isArray(value)) return value.map((item) => copy(item, depth + 1));
    const entries = Object.entries(value);
    for (const [key] of entries) spend(key.length);
    return branchOf(entries.map(([key, item]) => [key, copy(item, depth + 1)]));
  };
  return copy(parsed, 0);
}

export function below(pointer: string, key: string | number): string {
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

/** The pointer of the first value that passes the test. */
export function find(tree: Tree, test: (value: Tree) => boolean): string | undefined {
  if (!Array.isArray(tree) && !isBranch(tree)) return test(tree) ? '' : undefined;
  for (const [key, value] of Object.entries(tree)) {
    const rest = find(value, test);
    if (rest !== undefined) return below('', key) + rest;
  }
  return undefined;
}

/** For messages, which travel in headers and end up in terminals. */
export function cut(text: string, most = 128): string {
  const kept = text
    .slice(0, most)
    .replace(/[\t\r\n]/g, ' ')
    .replace(/[\p{Cc}\p{Cs}]/gu, '\uFFFD');
  return text.length > most ? `${kept}…` : kept;
}

export function preview(tree: Tree | undefined): string {
  return cut(typeof tree === 'number' ? String(tree) : JSON.stringify(tree ?? null), 64);
}
