import type { Mutant } from './mutant.js';

export const lockBugs: readonly Mutant[] = [
  {
    name: 'lock-within-delay',
    plants: 'A key can be locked during the lock delay after its holder’s session ended.',
    why: 'Consul has a lock delay because a client may not know yet that it has lost its session.',
    edits: [
      {
        file: 'src/protocols/consul/kv/items.ts',
        find: '    if (holder === undefined && this.txn.get(companionKey(delayRoot, key))) return false;\n',
        replace: '',
      },
    ],
    seeds: 60,
    expect: ['locks'],
  },
  {
    name: 'lock-taken-from-holder',
    plants: 'A session locks a key that another session holds.',
    why: 'In Consul, acquire returns false while another session holds the key.',
    edits: [
      {
        file: 'src/protocols/consul/kv/items.ts',
        find: '    if (holder !== undefined && holder !== session.id) return false;\n',
        replace: '',
      },
      {
        file: 'src/protocols/consul/kv/items.ts',
        find: '    if (holder === undefined) {\n',
        replace: '    if (holder !== session.id) {\n',
      },
    ],
    seeds: 60,
    expect: ['locks'],
  },
  {
    name: 'records-not-compared',
    plants: 'A record txn commits although the records that it read have changed.',
    why: 'As in software transactional memory, a txn must see one consistent state or be retried.',
    edits: [
      {
        file: 'src/server/call/record-txn.ts',
        find: "    return { kind: 'txn', compares: [...this.compares.values()], success,",
        replace: "    return { kind: 'txn', compares: [], success,",
      },
    ],
    seeds: 200,
    expect: ['locks', 'consul registry'],
  },
  {
    name: 'lock-outlives-session',
    plants: 'A session’s locks are not attached to its lease.',
    why: 'In Consul, ending a session releases its locks.',
    edits: [
      {
        file: 'src/protocols/consul/kv/items.ts',
        find: '      this.txn.put(companionKey(lockRoot, key), session.id, session.lease);\n',
        replace: '      this.txn.put(companionKey(lockRoot, key), session.id);\n',
      },
    ],
    seeds: 0,
    unit: {
      test: 'test/protocols/consul/sessions/sessions.test.ts',
      because: 'a lock that is never released does not violate mutual exclusion',
    },
  },
];
