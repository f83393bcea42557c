import type { Session } from '../../wire/http/access.js';
import type { IconName } from '../ui/icon.js';

export const areaGroups = ['Browse', 'Administration'] as const;

export interface Area {
  readonly name: IconName;
  readonly text: string;
  readonly path: string;
  /** The keyboard shortcut is `g` followed by this key. */
  readonly key: string;
  /** The areas for daily work have no group, and come first. */
  readonly group?: (typeof areaGroups)[number];
}

/** Returns the top-level areas that the user can open. */
export function areasOf({ may, user, issuer }: Session): Area[] {
  const readsServices = may.readServices.length > 0;
  const readsDocuments = may.readDocuments.length > 0;
  const all: (Area | false)[] = [
    { name: 'overview', text: 'Overview', path: '/', key: 'o' },
    readsServices && { name: 'services', text: 'Services', path: '/services', key: 's' },
    readsDocuments && { name: 'config', text: 'Configuration', path: '/config', key: 'c' },
    readsDocuments && { name: 'releases', text: 'Releases', path: '/releases', key: 'r' },
    (readsServices || readsDocuments) && { name: 'changes', text: 'Changes', path: '/changes', key: 't' },
    readsServices && { name: 'hosts', text: 'Hosts', path: '/hosts', key: 'h', group: 'Browse' },
    may.readKeys && { name: 'keys', text: 'Keys', path: '/keys', key: 'k', group: 'Browse' },
    { name: 'members', text: 'Members', path: '/members', key: 'm', group: 'Administration' },
    { name: 'usage', text: 'Usage', path: '/usage', key: 'u', group: 'Administration' },
    (may.audit || (user !== undefined && issuer === undefined)) && {
      name: 'access',
      text: 'Access',
      path: may.audit ? '/access' : '/access?view=tokens',
      key: 'a',
      group: 'Administration',
    },
    may.admin && { name: 'webhooks', text: 'Webhooks', path: '/webhooks', key: 'w', group: 'Administration' },
  ];
  return all.filter((area) => area !== false);
}
