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
  // A browser would tidy "a/../b" into the name of another document.
  const isTidy = parts.every((part) => !/^\.{0,2}$/.test(part));
  return href(['config', namespace, ...(isTidy ? parts : [key])], query);
}

export function releaseHref({ namespace, id }: { namespace: string; id: number }): string {
  return href(['config', namespace], { view: 'releases', id });
}

export function proposalHref({ namespace, id }: { namespace: string; id: number }): string {
  return href(['config', namespace], { view: 'proposals', id });
}

export function schemaHref({ namespace, pattern }: { namespace: string; pattern: string }): string {
  return href(['config', namespace], { view: 'schemas', pattern });
}

/** Why no document can have this name. */
export function nameProblem({ namespace, key }: DocumentName): string | undefined {
  if (namespace === '' || key === '') return 'A name is a namespace, a slash and a key';
  if (![namespace, key].every((part) => /^[a-z\d][\w./-]*$/i.test(part)))
    return 'Namespace and key begin with a letter or digit, and go on with those or . _ - /';
  if (namespace.length > limits.nameLength || key.length > limits.configKeyLength)
    return `A namespace has at most ${limits.nameLength} characters, a key ${limits.configKeyLength}`;
  return undefined;
}
