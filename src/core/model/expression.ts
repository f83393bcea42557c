/** Label selector expressions over instance metadata, as used in `InstanceSelector.expressions`. */
import { QuorateError } from '../../base/errors.js';
import { limits } from '../../base/limits.js';
import { shown } from './validate.js';

export type Metadata = Readonly<Record<string, string>>;
/** Returns true if the metadata matches. */
export type MetadataFilter = (metadata: Metadata) => boolean;

/** The metadata keys that an expression can refer to. For other keys, use the selector's `metadata` field. */
const keyPattern = '[^\\s=!(),]+';
const firstKey = new RegExp(keyPattern);
const presence = new RegExp(`^(!?)\\s*(${keyPattern})$`);
const comparison = new RegExp(`^(${keyPattern})\\s*(!?=)(?!=)\\s*(.*)$`, 's');
const membership = new RegExp(`^(${keyPattern})\\s+(in|notin)\\s*\\(([^()]*)\\)$`, 's');

/**
 * Compiles an expression: `key=value`, `key!=value`, `key in (a, b)`, `key notin (a, b)`, `key` or `!key`. The negated
 * forms also match when the key is absent. Whitespace around keys and values is ignored.
 * @throws QuorateError INVALID_FIELD
 */
export function metadataFilter(expression: string, field: string): MetadataFilter {
  if (expression.length > limits.expressionLength)
    throw invalidExpression(expression, field, `must have at most ${limits.expressionLength} characters`);
  const text = expression.trim();
  const compared = comparison.exec(text);
  if (compared) {
    const [, key = '', operator, value = ''] = compared;
    return among(key, new Set([value.trim()]), operator === '=');
  }
  const listed = membership.exec(text);
  if (listed) {
    const [, key = '', operator, list = ''] = listed;
    const values = new Set(list.split(',').map((value) => value.trim()));
    if (values.has('')) throw invalidExpression(expression, field, 'has an empty value in its list');
    return among(key, values, operator === 'in');
  }
  const asked = presence.exec(text);
  if (asked) {
    const [, not, key = ''] = asked;
    return (metadata) => Object.hasOwn(metadata, key) === (not === '');
  }
  throw invalidExpression(
    expression,
    field,
    'must be one of key=value, key!=value, key in (a, b), key notin (a, b), key or !key; a key cannot contain whitespace or any of = ! ( ) ,',
  );
}

/** Returns the metadata key that a valid expression refers to. */
export function keyOfExpression(expression: string): string {
  return firstKey.exec(expression)?.[0] ?? '';
}

function among(key: string, values: ReadonlySet<string>, wanted: boolean): MetadataFilter {
  return (metadata) => {
    const value = Object.hasOwn(metadata, key) ? metadata[key] : undefined;
    return (value !== undefined && values.has(value)) === wanted;
  };
}

function invalidExpression(expression: string, field: string, rule: string): QuorateError {
  return new QuorateError('INVALID_FIELD', `${field} ${shown(expression)} ${rule}`, { field });
}
