import type { Mutant } from './mutant.js';

export const lockBugs: readonly Mutant[] = [
  {
    name: 'lock-within-delay',
    plants: 'A key is locked although its last holder’s session ended less than the lock delay ago.',
    why: 'Consul’s lock delay: who has lost its session may not know it yet.',
    edits: [
      {
        file: 'src/protocols/consul/items.ts',
        find: '    if (holder === undefined && this.txn.get(companionKey(delayRoot, key))) return false;\n',
        replace: '',
      },
    ],
    seeds: 60,
    expect: ['locks'],
  },
  {
    name: 'lock-taken-from-holder',
    plants: 'A session locks a key that another one holds.',
    why: 'Consul: acquire answers false while another session holds the key.',
    edits: [
      {
        file: 'src/protocols/consul/items.ts',
        find: '    if (holder !== undefined && holder !== session.id) return false;\n',
        replace: '',
      },
      {
        file: 'src/protocols/consul/items.ts',
        find: '    if (holder === undefined) {\n',
        replace: '    if (holder !== session.id) {\n',
      },
    ],
    seeds: 60,
    expect: ['locks'],
  },
  {
    name: 'records-not-compared',
    plants: 'A txn of records takes effect although what it has read is another by then.',
    why: 'Software transactional memory: a txn sees one state, or is made anew.',
    edits: [
      {
        file: 'src/server/call/record-txn.ts',
        find: "    return { kind: 'txn', compares: [...this.compares.values()], success,",
        replace: "    return { kind: 'txn', compares: [], success,",
      },
    ],
    seeds: 200,
    expect: ['locks'],
  },
  {
    name: 'lock-outlives-session',
    plants: 'What a session holds hangs on no lease.',
    why: 'Consul: the end of a session frees its keys.',
    edits: [
      {
        file: 'src/protocols/consul/items.ts',
        find: '      this.txn.put(companionKey(lockRoot, key), session.id, session.lease);\n',
        replace: '      this.txn.put(companionKey(lockRoot, key), session.id);\n',
      },
    ],
    seeds: 0,
    unit: { test: 'test/protocols/consul/sessions.test.ts', because: 'a key that stays locked is no second holder' },
  },
];
