import { limits } from '../../base/limits.js';
import { href, type Query } from '../frame/router.js';

export interface DocumentName {
  readonly namespace: string;
  readonly key: string;
}

export function fullName({ namespace, key }: DocumentName): string {
  return `${namespace}/${key}`;
}

export function parseName(text: string): DocumentName {
  const [namespace = '', ...rest] = text.split('/');
  return { namespace, key: rest.join('/') };
}

export function documentHref({ namespace, key }: DocumentName, query?: Query): string {
  const parts = key.split('/');
  // A key with an empty, "." or ".." segment is encoded as one URL segment. Otherwise a browser would normalize
  // "a/../b" into another document's name.
  const isTidy = parts.every((part) => !/^\.{0,2}$/.test(part));
  return href(['config', namespace, ...(isTidy ? parts : [key])], query);
}

export function releaseHref({ namespace, id }: { namespace: string; id: number }): string {
  return href(['config', namespace], { view: 'releases', id });
}

export function draftsHref(namespace: string, query?: Query): string {
  return href(['config', namespace], { view: 'drafts', ...query });
}

export function proposalHref({ namespace, id }: { namespace: string; id: number }): string {
  return href(['config', namespace], { view: 'proposals', id });
}

export function schemaHref({ namespace, pattern }: { namespace: string; pattern: string }): string {
  return href(['config', namespace], { view: 'schemas', pattern });
}

/** Returns an error message if the document name is invalid. */
export function nameProblem({ namespace, key }: DocumentName): string | undefined {
  if (namespace === '' || key === '') return 'Enter the name as namespace/key';
  if (![namespace, key].every((part) => /^[a-z\d][\w./-]*$/i.test(part)))
    return 'The namespace and key must start with a letter or digit, and may also contain . _ - /';
  if (namespace.length > limits.nameLength || key.length > limits.configKeyLength)
    return `The namespace can have at most ${limits.nameLength} characters and the key at most ${limits.configKeyLength}`;
  return undefined;
}
