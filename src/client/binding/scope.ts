/** The documents that a binding covers, and the hint for a name that has none because of its trailing slash. */
import { text } from '../checks.js';
import type { ConfigClient } from '../config/config.js';
import { parseSelection } from '../config/document.js';
import type { Connection } from '../connection/connection.js';
import { warnAboutUsage } from '../warnings.js';
import type { BindingScope } from './document-tree.js';

export interface BindingTarget {
  readonly scope: BindingScope;
  /** Documents that the caller may have meant, and what to say if only those exist. */
  readonly alternative?: { readonly prefix: string; readonly isKey: boolean; readonly hint: string };
}

export function targetOfName(name: string): BindingTarget {
  const scope = parseSelection(text(name, 'name'));
  if (!('key' in scope)) return { scope };
  const hint = `config.bind() takes '${name}' as one document, which does not exist; to bind the documents below it, add a slash: '${name}/'`;
  return { scope, alternative: { prefix: `${scope.key}/`, isKey: false, hint } };
}

export function targetOfParts(namespace: string, at: string | { readonly key: string }): BindingTarget {
  if (typeof at === 'object' && at !== null) return { scope: { namespace, key: text(at.key, 'key') } };
  const key = text(at, 'prefix');
  if (key === '' || key.endsWith('/')) return { scope: { namespace, prefix: key } };
  const hint = `config.bind() takes '${key}' as the prefix ${namespace}/${key}/, which is empty; to bind the document ${namespace}/${key}, pass { key: '${key}' }`;
  return { scope: { namespace, prefix: `${key}/` }, alternative: { prefix: key, isKey: true, hint } };
}

/**
 * Warns and returns the hint if the alternative to an empty scope exists. Unlike a read, this listing is never denied,
 * and does not fetch a secret.
 */
export async function warnAboutAlternative(
  config: Pick<ConfigClient, 'listPage'>,
  { log, tuning }: Connection,
  namespace: string,
  { prefix, isKey, hint }: NonNullable<BindingTarget['alternative']>,
): Promise<string | undefined> {
  const listing = { prefix, pageSize: 1, keysOnly: true, readableOnly: true, stable: true };
  const options = { ...listing, consistency: 'serializable', timeoutMs: tuning.hedgeAfterMs } as const;
  const page = await config.listPage(namespace, options).catch(() => undefined);
  const found = page?.documents[0];
  if (!found || (isKey && found.key !== prefix)) return undefined;
  warnAboutUsage(log, hint);
  // Node.js prints a warning in the next tick, and the rejection of ready() may end the process before that.
  await new Promise((resolve) => process.nextTick(resolve));
  return hint;
}
