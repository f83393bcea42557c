import { expect, test } from 'vitest';
import type { ClusterTime, Index, Key, LeaseId, MemberId, Term } from '../../../src/base/ids.js';
import { seededRandom } from '../../../src/base/random.js';
import type { PutCommand } from '../../../src/core/machine/types.js';
import type { Entry } from '../../../src/core/raft/types.js';
import { decodeBatch, type EncodedRun, encodeBatch } from '../../../src/replica/codec/batch-codec.js';
import { encodeCommand } from '../../../src/replica/codec/command-codec.js';
import { DecodeError } from '../../../src/wire/proto/decode-error.js';
import { Batch, Command } from '../../../src/wire/proto/gen/internal.js';

const random = seededRandom(7);
const below = (n: number): number => Math.floor(random() * n);
const latin1 = (length: number): string => String.fromCharCode(...Array.from({ length }, () => below(256)));

function randomPut(): PutCommand {
  return {
    kind: 'put',
    key: latin1(1 + below(below(2) ? 20 : 300)) as Key,
    value: Buffer.from(latin1(below(below(2) ? 10 : 40_000)), 'latin1'),
    lease: (below(3) ? '' : below(2 ** 31).toString(16)) as LeaseId,
    prevKv: below(4) === 0,
    ignoreValue: below(4) === 0,
    ignoreLease: below(4) === 0,
  };
}
const requestId = (): string => (below(3) ? '' : `é-${latin1(below(200))}`);
const entryOf = (data: Uint8Array): Entry => ({ index: 5 as Index, term: 2 as Term, kind: 'commands', data });

test('encodes a put to the same bytes as protobufjs', () => {
  for (let n = 0; n < 500; n++) {
    const put = randomPut();
    const id = requestId();
    const { key, value, lease, prevKv, ignoreValue, ignoreLease } = put;
    const message = {
      put: {
        key: Buffer.from(key, 'latin1'),
        value: Buffer.from(value),
        ...(lease === '' ? {} : { lease }),
        ...(prevKv ? { prevKv } : {}),
        ...(ignoreValue ? { ignoreValue } : {}),
        ...(ignoreLease ? { ignoreLease } : {}),
      },
      ...(id === '' ? {} : { requestId: id }),
    };
    expect(Buffer.compare(encodeCommand(put, id), Command.encode(message))).toBe(0);
  }
});

function randomRuns(): { runs: EncodedRun[]; requests: { command: PutCommand; requestId: string }[][] } {
  const requests = Array.from({ length: below(4) }, () =>
    Array.from({ length: below(20) }, () => ({ command: randomPut(), requestId: requestId() })),
  );
  const runs = requests.map((each) => ({
    member: (1 + below(2 ** 31) * 1_000) as MemberId,
    incarnation: 1 + below(2 ** 31) * 4_096,
    firstSequence: 1 + below(1_000_000),
    commands: each.map(({ command, requestId: id }) => encodeCommand(command, id)),
  }));
  return { runs, requests };
}

test('encodes a batch to the same bytes as protobufjs, and decodes it again', () => {
  for (let n = 0; n < 100; n++) {
    const { runs, requests } = randomRuns();
    const clock = below(2 ** 31) * 1_000 + n;
    const wallMs = 1_700_000_000_000 + n;
    const data = encodeBatch(clock as ClusterTime, wallMs, runs);
    const theirs = Batch.encode({
      clock,
      wallMs,
      runs: runs.map((run) => ({ ...run, commands: run.commands.map((c) => Buffer.from(c)) })),
    });
    expect(Buffer.compare(data, theirs)).toBe(0);
    const batch = decodeBatch(entryOf(data));
    expect(batch).toMatchObject({ index: 5, term: 2, clock, wallMs });
    expect(batch.runs.map((run) => run.requests.map(plain))).toEqual(requests.map((each) => each.map(plain)));
    expect(batch.runs.map(({ member, incarnation, firstSequence }) => [member, incarnation, firstSequence])).toEqual(
      runs.map(({ member, incarnation, firstSequence }) => [member, incarnation, firstSequence]),
    );
  }
});

/** Normalizes a request so that values compare by content, whether Buffer or Uint8Array. */
function plain({ command, requestId: id }: { command: unknown; requestId: string }): unknown {
  const put = command as PutCommand;
  return { ...put, value: Buffer.from(put.value).toString('latin1'), id };
}

test('rejects a batch truncated at any position', () => {
  const run = { member: 3 as MemberId, incarnation: 9, firstSequence: 1 };
  const commands = [
    encodeCommand({ ...randomPut(), value: Buffer.from('value') }, 'id'),
    encodeCommand({ kind: 'leaseRevoke', id: 'a' as LeaseId }, ''),
  ];
  const data = encodeBatch(1 as ClusterTime, 2, [{ ...run, commands }]);
  // Skip cuts near the numeric fields before and after the runs, which can leave a valid message.
  for (let length = 10; length < data.length - 9; length++)
    expect(() => decodeBatch(entryOf(data.subarray(0, length))), `${length} bytes`).toThrow(DecodeError);
});
