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

/** Returns the page of the thing that changed. */
export function subjectHref({
  id,
  kind,
  namespace,
  service,
  release,
  action,
  documents: [first],
}: ChangeEntry): string {
  const page = pagesByKind[kind];
  if (page) return page;
  if (!namespace) return changeHref({ id });
  if (release) return releaseHref({ namespace, id: release });
  if (service) return href(['services', namespace, service]);
  if (first) return documentHref({ namespace, key: first.key }, { view: 'history', version: first.version });
  return href(['config', namespace], { view: action.startsWith('schema') ? 'schemas' : 'settings' });
}
