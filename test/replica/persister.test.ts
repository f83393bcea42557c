import { beforeEach, describe, expect, it } from 'vitest';
import { clusterTime, index, revision, term } from '../../src/base/ids.js';
import type { StateMachineMeta, Write } from '../../src/core/machine/types.js';
import type { Entry, HardState, Membership, Ready } from '../../src/core/raft/types.js';
import { Persister } from '../../src/replica/persister.js';
import type { StoreBatch } from '../../src/storage/store.js';

const members: Membership = { voters: [], outgoing: [], learners: [] };
const write: Write = { kind: 'lease', id: '1' as never, lease: undefined };

function metaAt(at: number): StateMachineMeta {
  return {
    appliedIndex: index(at),
    appliedTerm: term(1),
    revision: revision(at),
    compactedRevision: revision(0),
    compactionCursor: undefined,
    clock: clusterTime(0),
    level: 1,
  };
}

function ready(fields: Partial<Ready>): Ready {
  return {
    hardState: undefined,
    hardStateOptional: false,
    entries: [],
    messages: [],
    messagesAfterPersist: [],
    committed: [],
    readStates: [],
    install: undefined,
    snapshotsWanted: [],
    entriesWanted: [],
    statusChanged: false,
    persistToken: undefined,
    ...fields,
  };
}

function committed(at: number): HardState {
  return { term: term(1), votedFor: undefined, commit: index(at), recovering: false };
}

describe('Persister', () => {
  let written: StoreBatch[];
  let finish: (() => void)[];
  let persister: Persister;
  const entry: Entry = { index: index(5), term: term(1), kind: 'noop', data: Buffer.alloc(0) };
  const applied = () => written.map((batch) => batch.applied.map(({ meta }) => meta.appliedIndex));

  beforeEach(() => {
    written = [];
    finish = [];
    const store = {
      write(batch: StoreBatch, done: () => void) {
        written.push(batch);
        finish.push(done);
      },
    };
    persister = new Persister(store, { onPersisted: () => {}, onAppliedPersisted: () => {} });
  });

  it('writes an entry immediately, and defers a few state writes and the commit index to a later batch', () => {
    persister.add(ready({ hardState: committed(4), hardStateOptional: true }));
    persister.addApplied([write], metaAt(4), members, 1_000);
    persister.add(ready({ entries: [entry] }));
    persister.flush(1_001, false);
    expect(written).toMatchObject([{ entries: [entry], hardState: undefined, applied: [] }]);
    finish.shift()?.();
    persister.flush(1_049, false);
    expect(written).toHaveLength(1);
    persister.flush(1_050, false);
    expect(written[1]).toMatchObject({ entries: [], hardState: { commit: 4 }, syncHardState: false });
    expect(applied()[1]).toEqual([4]);
  });

  it('writes state with an entry if the state writes are many or overdue', () => {
    persister.addApplied(
      Array.from({ length: 64 }, () => write),
      metaAt(4),
      members,
      1_000,
    );
    persister.add(ready({ entries: [entry] }));
    persister.flush(1_000, false);
    finish.shift()?.();
    persister.addApplied([write], metaAt(5), members, 2_000);
    persister.add(ready({ entries: [{ ...entry, index: index(6) }] }));
    persister.flush(2_025, false);
    expect(applied()).toEqual([[4], [5]]);
  });

  it('writes a vote immediately, together with the commit index', () => {
    persister.addApplied([write], metaAt(4), members, 1_000);
    persister.add(ready({ hardState: committed(4) }));
    persister.flush(1_000, false);
    expect(written).toMatchObject([{ hardState: { commit: 4 }, syncHardState: true, applied: [] }]);
  });
});
