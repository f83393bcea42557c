import type { Mutant } from './mutant.js';

export const quotaBugs: readonly Mutant[] = [
  {
    name: 'compacted-tombstone-stays-charged',
    plants: "A compaction removes a deleted key's tombstone without crediting its bytes.",
    why: 'docs/reference/guarantees.md: usage counters match a recount of the records.',
    edits: [
      {
        file: 'src/core/machine/kv/compaction.ts',
        find: '        usage.dropped(key, entry.valueBytes);\n',
        replace: '',
      },
    ],
    seeds: 50,
    expect: ['usage'],
  },
  {
    name: 'restart-counts-history-as-live',
    plants: 'A member that loads its state counts overwritten versions as live keys.',
    why: 'docs/reference/guarantees.md: usage counters are the same after a restart or a Raft snapshot.',
    edits: [
      {
        file: 'src/core/machine/kv/key-space.ts',
        find: 'this.usage.added(version, replacedBytes);',
        replace: 'this.usage.added(version, version.deleted ? replacedBytes : undefined);',
      },
    ],
    seeds: 50,
    expect: ['usage'],
  },
  {
    name: 'watch-ignores-tenant-compaction',
    plants: "A watch that resumes below its tenant's floor is sent what is left of the history.",
    why: 'docs/reference/quotas.md: a watch of compacted history gets an error, never a gap.',
    edits: [
      {
        file: 'src/replica/hub-setup.ts',
        find: '    compactedIn: ({ key, end }) => machine().compactedIn(key, end),\n',
        replace: '',
      },
    ],
    seeds: 100,
    expect: ['watches'],
  },
  {
    name: 'txn-skips-quota',
    plants: 'The puts of a txn are not checked against byte quotas.',
    why: 'docs/reference/quotas.md: every write path is checked.',
    edits: [
      {
        file: 'src/core/machine/quotas/txn-quota.ts',
        find: '    if (isCharged) demand?.put(key, valueBytesOf(parts, put));\n',
        replace: '',
      },
    ],
    seeds: 100,
    with: ['tenants'],
    expect: ['usage'],
  },
];
