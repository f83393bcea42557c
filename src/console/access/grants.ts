/** The grants that the console offers. The member parses and validates them. */

export const permissions: Readonly<Record<string, string>> = {
  'config read': 'Read and watch documents, except the values of secrets.',
  'config write': 'Read, publish and delete documents.',
  'config secrets': 'Read documents and the values of secrets.',
  'config approve': 'Read documents and approve proposals.',
  'config override': 'Read and publish documents without review.',
  'service read': 'Discover and watch instances.',
  'service register': 'Discover and register instances.',
  'service manage': 'Register and drain instances, and change service settings.',
  'key read': 'Read and watch raw keys.',
  'key write': 'Write and delete raw keys, without reading them.',
  'key readwrite': 'Read, write and delete raw keys.',
  'node write': "Act as a host's agent.",
  session: 'Create and use Consul sessions.',
  members: 'Add and remove members, and transfer leadership.',
  metrics: 'Read the metrics.',
  snapshot: 'Take backups, which contain all data.',
  audit: 'Read the audit log.',
  admin: 'Do everything, including managing users.',
};

const namesHints: Readonly<Partial<Record<string, string>>> = {
  config: 'Such as prod, prod/web/* or prod/db/url; * for all.',
  service: 'Such as prod or prod/api; * for all.',
  key: 'Such as apps/* or /apps/name; * for all. Write a space as %20.',
  node: 'Such as web-1 or web-*; * for all.',
};

export interface GrantDraft {
  readonly permission: string;
  readonly names: string;
}

export const newGrant: GrantDraft = { permission: 'config read', names: '' };

/** Returns undefined if the permission takes no names. */
export function namesHint(permission: string): string | undefined {
  return namesHints[permission.split(' ')[0] ?? ''];
}

export function grantText({ permission, names }: GrantDraft): string {
  return namesHint(permission) ? `${permission} ${names.trim()}` : permission;
}
