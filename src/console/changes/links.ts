/** Links from change log entries. */
import type { ChangeEntry } from '../../wire/http/change-log.js';
import { documentHref, releaseHref } from '../documents/names.js';
import { href } from '../frame/router.js';

const pagesByKind: Readonly<Record<string, string>> = {
  issuer: '/access?view=issuers',
  quota: '/usage',
  webhook: '/webhooks',
  member: '/members',
};

export function changeHref({ id }: Pick<ChangeEntry, 'id'>): string {
  return href(['changes', String(id)]);
}

export function groupHref({ group }: ChangeEntry): string {
  return href(['changes'], { group });
}

/** Returns the page of the thing that changed, if it has one. */
export function subjectLink(entry: ChangeEntry): { noun: string; href: string } | undefined {
  const { kind, namespace, service, release, action } = entry;
  const [first] = entry.documents;
  const page = pagesByKind[kind];
  if (page) return { noun: `${kind}s`, href: page };
  if (!namespace || kind === 'namespace') return undefined;
  if (release) return { noun: 'release', href: releaseHref({ namespace, id: release }) };
  if (service) return { noun: 'service', href: href(['services', namespace, service]) };
  if (first)
    return {
      noun: 'document',
      href: documentHref({ namespace, key: first.key }, { view: 'history', version: first.version }),
    };
  const view = action.startsWith('schema') ? 'schemas' : 'settings';
  return { noun: view, href: href(['config', namespace], { view }) };
}
