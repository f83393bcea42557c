/** The kinds of entries in the change log. */
export const changeKinds = [
  'document',
  'release',
  'settings',
  'override',
  'drain',
  'deployment',
  'outage',
  'failover',
  'policy',
  'freeze',
  'instance',
  'nacos',
  'maintenance',
  'history',
  'namespace',
  'access',
  'issuer',
  'quota',
  'webhook',
  'encryption',
  'member',
  'restore',
] as const;

export type ChangeKind = (typeof changeKinds)[number];

/** The writes that have no entries, each with the place to look instead. */
export const omissions = {
  rawKeys:
    'raw keys, such as etcd keys, Consul KV and znodes (see "quorate audit", or follow them with "quorate kv watch")',
  registrations: 'what instances report about themselves, and check results (see "quorate service health")',
  proposals: 'proposals that are not published (see "quorate config proposals")',
  housekeeping: 'leases, sessions, logins, compaction and the records that the cluster keeps for itself',
} as const;

export type Omission = keyof typeof omissions;

/** Keeps a timeline search's URL within a member's limit on request headers, even if it is all percent-encoded. */
export const maxSearchLength = 512;
