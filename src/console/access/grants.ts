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
  /** A name, a prefix followed by `*`, or the start of a range. */
  readonly names: string;
  /** The end of a range of keys. Undefined unless the user has asked for a range. */
  readonly end?: string | undefined;
}

export const newGrant: GrantDraft = { permission: 'config read', names: '' };

/** Returns undefined if the permission takes no names. */
export function namesHint(permission: string): string | undefined {
  return namesHints[permission.split(' ')[0] ?? ''];
}

export function takesRange(permission: string): boolean {
  return permission.startsWith('key ');
}

/** A member would read two keys as the ends of a range, and grant every key between them. */
export function nameProblem(typed = ''): string | undefined {
  return /\s/.test(typed.trim()) ? 'Enter one name without spaces, and add a grant for each other one.' : undefined;
}

/** Returns the reason why these grants cannot be sent, if there is one. */
export function grantsProblem(grants: readonly GrantDraft[]): string | undefined {
  const isHalfRange = (grant: GrantDraft) => grant.end !== undefined && namesOf(grant).includes('');
  return grants.some(isHalfRange)
    ? 'Enter both ends of the range'
    : grants.flatMap(namesOf).map(nameProblem).find(Boolean);
}

export function grantText(grant: GrantDraft): string {
  return [grant.permission, ...namesOf(grant)].join(' ');
}

function namesOf({ permission, names, end }: GrantDraft): string[] {
  if (!namesHint(permission)) return [];
  return (end === undefined ? [names] : [names, end]).map((name) => name.trim());
}
