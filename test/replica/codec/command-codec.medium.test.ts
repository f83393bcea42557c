import { expect, test } from 'vitest';
import type { ClusterTime, Index, Key, LeaseId, MemberId, Principal, Revision, Term } from '../../../src/base/ids.js';
import { seededRandom } from '../../../src/base/random.js';
import { commandToMessage } from '../../../src/core/machine/commands/all.js';
import type {
  Compare,
  CompareTarget,
  Operation,
  RegistryChanges,
  TxnCommand,
} from '../../../src/core/machine/types.js';
import { decodeBatch, encodeBatch } from '../../../src/replica/codec/batch-codec.js';
import { decodeCommand, encodeCommand } from '../../../src/replica/codec/command-codec.js';
import { Command } from '../../../src/wire/proto/gen/internal.js';

const random = seededRandom(11);
const below = (n: number): number => Math.floor(random() * n);
const chance = (): boolean => below(2) === 0;
const pick = <T>(values: readonly T[]): T => values[below(values.length)] as T;
const key = (): Key => String.fromCharCode(...Array.from({ length: 1 + below(12) }, () => below(256))) as Key;
const end = (): Key | undefined => (chance() ? undefined : pick(['\0' as Key, key()]));
/** Often returns 0, which protobuf omits. */
const number = (): number => (chance() ? 0 : (below(2 ** 31) - 2 ** 29) * 1_000);
const revision = (): Revision => number() as Revision;
const bytes = (): Buffer => Buffer.alloc(pick([0, below(50), 100 + below(50)]), key(), 'latin1');
const lease = (): LeaseId => (chance() ? '' : below(2 ** 31).toString(16)) as LeaseId;

function target(): CompareTarget {
  return pick<() => CompareTarget>([
    () => ({ kind: 'version', value: number() - 1 }),
    () => ({ kind: 'createRevision', value: number() }),
    () => ({ kind: 'modRevision', value: number() }),
    () => ({ kind: 'value', value: bytes() }),
    () => ({ kind: 'lease', value: lease() }),
  ])();
}

function compare(): Compare {
  return { operator: pick(['equal', 'greater', 'less', 'notEqual']), key: key(), end: end(), target: target() };
}

function operation(depth: number): Operation {
  const kinds: (() => Operation)[] = [
    () => ({
      kind: 'range',
      key: key(),
      end: end(),
      limit: number(),
      revision: revision(),
      sortOrder: pick(['none', 'ascend', 'descend']),
      sortTarget: pick(['key', 'version', 'create', 'mod', 'value']),
      keysOnly: chance(),
      countOnly: chance(),
      minModRevision: revision(),
      maxModRevision: revision(),
      minCreateRevision: revision(),
      maxCreateRevision: revision(),
    }),
    () => ({
      kind: 'put',
      key: key(),
      value: bytes(),
      lease: lease(),
      prevKv: chance(),
      ignoreValue: chance(),
      ignoreLease: chance(),
    }),
    () => ({ kind: 'deleteRange', key: key(), end: end(), prevKv: chance() }),
  ];
  if (depth > 0) kinds.push(() => txn(depth - 1));
  return pick(kinds)();
}

function txn(depth: number): TxnCommand {
  const some = <T>(make: () => T): T[] => Array.from({ length: below(4) }, make);
  return {
    kind: 'txn',
    compares: some(compare),
    success: some(() => operation(depth)),
    failure: some(() => operation(depth)),
  };
}

test('txns and single operations round-trip', () => {
  for (let n = 0; n < 500; n++) {
    const command = txn(2);
    expect(decodeCommand(encodeCommand(command, 'id'))).toEqual({ command, requestId: 'id' });
  }
  const erase = { kind: 'deleteRange', key: key(), end: end(), prevKv: true } as const;
  expect(decodeCommand(encodeCommand(erase, ''))).toEqual({ command: erase, requestId: '' });
});

function throughEntry(commands: Uint8Array[]) {
  const data = encodeBatch(1 as ClusterTime, 1, [
    { member: 1 as MemberId, incarnation: 1, firstSequence: 1, commands },
  ]);
  return decodeBatch({ kind: 'commands', index: 1 as Index, term: 1 as Term, data }).runs[0]?.requests;
}

test('decodes a txn the same whether the handwritten codec or protobufjs (older members) encoded it', () => {
  for (let n = 0; n < 300; n++) {
    const command: TxnCommand = chance() ? txn(2) : { ...txn(1), ownsRecords: true, needs: [{ kind: 'session' }] };
    const caller = { requestId: 'größe', principal: 300 as Principal };
    const theirs = Command.encode({ ...commandToMessage(command), ...caller });
    const ours = encodeCommand(command, caller.requestId, caller.principal);
    expect(throughEntry([theirs, ours])).toEqual(Array(2).fill({ command, ...caller }));
  }
});

test('a request fingerprint survives each codec', () => {
  const put = {
    kind: 'put',
    key: key(),
    value: bytes(),
    lease: lease(),
    prevKv: true,
    ignoreValue: false,
    ignoreLease: false,
  } as const;
  for (const command of [put, txn(1), { kind: 'compact', revision: 5 as Revision } as const]) {
    const request = { command, requestId: 'id', principal: 300 as Principal, fingerprint: 2 ** 32 - 1 };
    const encoded = encodeCommand(command, 'id', request.principal, request.fingerprint);
    expect([decodeCommand(encoded), ...(throughEntry([encoded]) ?? [])]).toEqual([request, request]);
  }
});

test('a txn round-trips its instance and lease changes', () => {
  const [key, id] = ['/quorate/registry/a/b/\xe4' as Key, 'a1' as LeaseId];
  const registry: RegistryChanges = {
    grants: [{ id, ttlMs: 3_000 }],
    renewals: [id],
    releases: [id],
    instances: (['register', 'update', 'deregister'] as const).map((action) => ({
      action,
      key,
      json: Buffer.from('{}'),
      atMs: 7,
    })),
    nodeFaults: [{ index: key, reason: 'größe', atMs: 8 }],
  };
  const command: TxnCommand = { ...txn(1), ownsRecords: true, registry };
  const encodings = [Command.encode(commandToMessage(command)), encodeCommand(command, '')];
  expect(throughEntry(encodings)).toEqual(Array(2).fill({ command, requestId: '' }));
});

test('encoding a txn does not overwrite the buffer of a previous large txn', () => {
  const commands = [20_000, 300_000, 10].map(
    (length): TxnCommand => ({
      ...txn(0),
      compares: [{ ...compare(), key: 'k'.repeat(length) as Key }],
    }),
  );
  const requests = throughEntry(commands.map((command) => encodeCommand(command, '')));
  expect(requests?.map(({ command }) => command)).toEqual(commands);
});
