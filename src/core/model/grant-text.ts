/**
 * The text syntax of grants, such as `config read prod/web/*`, `service register prod/api`, `key readwrite /app/*`,
 * `key read a m`, `node write web-*` or `metrics`.
 */
import { QuorateError } from '../../base/errors.js';
import { type Key, keyOfText } from '../../base/ids.js';
import { limits } from '../../base/limits.js';
import { prefixEnd, upperBound } from '../../base/ranges.js';
import {
  allNames,
  type Grant,
  type NamedGrant,
  type NamedKind,
  type Names,
  namesBelow,
  plainKinds,
  type RequiredPermission,
  verbs,
} from './grant.js';
import { checkConfigKey, checkNamespace, checkNodeName, checkServiceName, shown } from './validate.js';

/** Formats a grant as printable ASCII that parseGrant can read back. The output appears in replicated error results. */
export function grantText(grant: RequiredPermission): string {
  return 'verb' in grant ? `${grant.kind} ${grant.verb} ${namesText(grant)}` : grant.kind;
}

export function namesText({ key, end }: Names): string {
  if (end === undefined) return escaped(key);
  if (key === allNames.key && end === allNames.end) return '*';
  return end === prefixEnd(key) ? `${escaped(key)}*` : `${escaped(key)} ${escaped(end)}`;
}

/** @throws QuorateError INVALID_FIELD, INVALID_NAME, INVALID_KEY */
export function parseGrant(text: string): Grant {
  if (text.length > limits.grantLength) throw invalidGrant(text, `is longer than ${limits.grantLength} characters`);
  const [kind = '', verb, name, end, ...rest] = text.trim().split(/\s+/);
  const plain = plainKinds.find((each) => each === kind);
  if (plain) {
    if (verb !== undefined) throw invalidGrant(text, `must be just "${plain}", without a verb or name`);
    return { kind: plain };
  }
  if (!isNamedKind(kind))
    throw invalidGrant(text, `must start with one of ${[...Object.keys(verbs), ...plainKinds].join(', ')}`);
  if (verb === undefined || !isVerb(kind, verb))
    throw invalidGrant(text, `must have one of these verbs: ${Object.keys(verbs[kind]).join(', ')}`);
  if (name === undefined || rest.length > 0 || (end !== undefined && kind !== 'key'))
    throw invalidGrant(text, 'must end with a single name, or with a prefix followed by *');
  if (kind === 'node') return { kind, verb, ...nodesIn(name) };
  return { kind, verb, ...(kind === 'key' ? keysIn(text, name, end) : namesIn(text, kind, name)) };
}

/** Matches the comma in `key read apps/, web/`, which looks like a list but is the range from "apps/," to "web/". */
const listComma = /(?<=^\s*key\s+\S+\s+\S*),(?=\s+\S)/;

/**
 * Returns a grant that a person has typed. Stored grants are not checked, so that they can still be read and revoked.
 * @throws QuorateError INVALID_FIELD
 */
export function checkTypedGrant(text: string): string {
  if (text.length > limits.grantLength || !listComma.test(text)) return text;
  throw invalidGrant(
    text,
    'is a range that includes every key between the two: write one grant for each key or prefix, or write the comma as %2C if the range starts with it',
  );
}

/** Spells a stored grant so that checkTypedGrant accepts it. */
export function asTypedGrant(text: string): string {
  return text.replace(listComma, '%2C');
}

/** Parses the output of namesText. Returns undefined if the text is invalid. */
export function parseNames(text: string): Names | undefined {
  try {
    const grant = parseGrant(`key read ${text}`);
    return 'key' in grant ? grant : undefined;
  } catch {
    return undefined;
  }
}

function isNamedKind(word: string): word is NamedKind {
  return Object.hasOwn(verbs, word);
}

function isVerb(kind: NamedKind, word: string): word is NamedGrant['verb'] {
  return Object.hasOwn(verbs[kind], word);
}

/** A bare namespace, or a name that ends with a slash, matches everything below it. */
function namesIn(text: string, kind: NamedKind, written: string): Names {
  if (written === '*') return allNames;
  const normalized = /[/*]/.test(written) ? written : `${written}/`;
  const name = normalized.replace(/\*$/, '');
  if (name.includes('*')) throw invalidGrant(text, 'may have a * only at its end');
  const [namespace = '', ...path] = name.split('/');
  const below = path.join('/');
  checkNamespace(namespace);
  if (below !== '') (kind === 'config' ? checkConfigKey : checkServiceName)(below);
  return /[/*]$/.test(normalized) ? namesBelow(name) : { key: name as Key };
}

function nodesIn(written: string): Names {
  if (written === '*') return allNames;
  const name = written.replace(/\*$/, '');
  checkNodeName(name);
  return name === written ? { key: name as Key } : namesBelow(name);
}

function keysIn(text: string, first: string, second: string | undefined): Names {
  const isPrefix = second === undefined && first.endsWith('*');
  const key = unescaped(text, isPrefix ? first.slice(0, -1) : first);
  if (second === undefined) return isPrefix ? namesBelow(key) : { key };
  const end = unescaped(text, second);
  if (upperBound(key, end) <= key)
    throw invalidGrant(text, 'has an empty key range: the end must sort after the start');
  return { key, end };
}

const special = /[^!-$&-)+-~]/;
const everySpecial = new RegExp(special, 'g');

function escaped(key: Key): string {
  if (!special.test(key)) return key;
  return key.replace(everySpecial, (byte) => `%${byte.charCodeAt(0).toString(16).padStart(2, '0').toUpperCase()}`);
}

function unescaped(text: string, word: string): Key {
  if (/\*|%(?![0-9a-f]{2})/i.test(word))
    throw invalidGrant(
      text,
      'may have a * only at its end; within a key write %2A for *, %25 for % and %20 for a space',
    );
  const byteOf = (_all: string, hex: string): string => String.fromCharCode(Number.parseInt(hex, 16));
  return keyOfText(word).replace(/%([0-9a-f]{2})/gi, byteOf) as Key;
}

function invalidGrant(text: string, rule: string): QuorateError {
  return new QuorateError('INVALID_FIELD', `grant ${shown(text)} ${rule}`, { field: 'grant' });
}
