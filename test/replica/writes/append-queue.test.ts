import { describe, expect, it } from 'vitest';
import type { MemberId } from '../../../src/base/ids.js';
import { limits } from '../../../src/base/limits.js';
import { encodeCommand } from '../../../src/replica/codec/command-codec.js';
import { AppendQueue } from '../../../src/replica/writes/append-queue.js';
import { bulk, put } from '../../core/machine/builders.js';

const member = 1 as MemberId;
const run = (incarnation: number, firstSequence: number, ...texts: string[]) => ({
  member,
  incarnation,
  firstSequence,
  commands: texts.map((text) => Buffer.from(text)),
});
const texts = (queue: AppendQueue) =>
  queue.take().flatMap((group) => group.flatMap(({ commands }) => commands.map((command) => command.toString())));

describe('AppendQueue', () => {
  it('admits each sequence number once', () => {
    const queue = new AppendQueue();
    queue.add(run(1, 1, 'a', 'b'));
    queue.add(run(1, 1, 'a', 'b', 'c'));
    expect(texts(queue)).toEqual(['a', 'b', 'c']);
    queue.add(run(1, 2, 'b', 'c'));
    expect(queue.isEmpty).toBe(true);
  });

  it('drops a run after a sequence gap, so that the state machine never sees a gap', () => {
    const queue = new AppendQueue();
    queue.add(run(1, 2, 'b'));
    expect(queue.isEmpty).toBe(true);
    queue.note(member, 1, 1);
    queue.add(run(1, 2, 'b'));
    expect(texts(queue)).toEqual(['b']);
  });

  it('drops an older incarnation and restarts the sequence for a newer one', () => {
    const queue = new AppendQueue();
    queue.note(member, 5, 100);
    queue.add(run(4, 101, 'old'));
    queue.add(run(6, 1, 'new'));
    queue.add(run(5, 101, 'old'));
    expect(texts(queue)).toEqual(['new']);
  });

  it('deduplicates against the log and state machine after an election', () => {
    const queue = new AppendQueue();
    queue.add(run(1, 1, 'a'));
    queue.reset();
    queue.note(member, 1, 7);
    queue.note(member, 1, 5);
    queue.add(run(1, 6, 'f', 'g', 'h'));
    expect(texts(queue)).toEqual(['h']);
  });

  it('splits pending commands into size-limited entries with correct sequence numbers', () => {
    const queue = new AppendQueue();
    const big = Buffer.alloc(limits.entryBytes / 2);
    queue.add({ member, incarnation: 1, firstSequence: 1, commands: [big, big, big, big, big] });
    const groups = queue.take();
    expect(groups.map((group) => group.map((part) => [part.firstSequence, part.commands.length]))).toEqual([
      [[1, 2]],
      [[3, 2]],
      [[5, 1]],
    ]);
  });

  it('closes an entry at the write limit, however small the writes are', () => {
    const queue = new AppendQueue();
    const packet = encodeCommand(
      bulk(
        's',
        1,
        Array.from({ length: 400 }, () => put('k', 'v')),
      ),
      '',
    );
    queue.add({ member, incarnation: 1, firstSequence: 1, commands: Array.from({ length: 7 }, () => packet) });
    const groups = queue.take().map((group) => group.flatMap(({ commands }) => commands).length);
    expect(groups).toEqual([3, 3, 1]);
    expect(400 * 3).toBeGreaterThanOrEqual(limits.entryWrites);
  });
});
