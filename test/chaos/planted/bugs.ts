/** Bugs that a short chaos run must detect. */
import { present } from '../../../src/base/assert.js';
import { mutants } from '../../sim/mutants/index.js';
import type { Mutant } from '../../sim/mutants/mutant.js';

export interface PlantedBug extends Pick<Mutant, 'name' | 'plants' | 'why' | 'edits'> {
  /** A seed whose schedule includes the faults that expose the bug. */
  readonly seed: number;
  /** The violation that counts as a detection. An overloaded host can cause others, such as missed deadlines. */
  readonly expect: RegExp;
}

export const bugs: readonly PlantedBug[] = [
  {
    name: 'reads-answered-from-local-state',
    plants: 'Members serve linearizable reads without contacting the leader.',
    seed: 46,
    expect: /^reads: /,
    why: 'Dissertation §6.4: a member that lags or is partitioned would return stale data.',
    edits: [
      {
        file: 'src/replica/reads.ts',
        find: '    this.arriving.push(reader);\n',
        replace: '    queueMicrotask(() => reader.finish(undefined));\n',
      },
    ],
  },
  {
    name: 'acknowledged-before-commit',
    plants: 'A leader commits entries that are only on its own disk.',
    seed: 23,
    expect: /^(writes|reads|members): |^run: .*AssertionFailure/,
    why: 'Raft §5.3: an entry that only the leader has is lost when the leader fails.',
    edits: [
      {
        file: 'src/core/raft/replication.ts',
        find: 'const reached = reachedByQuorum(voters, outgoing, raft.matchOf) as Index;',
        replace: 'const reached = raft.matchOf(raft.id) as Index;',
      },
    ],
  },
  {
    name: 'event-lost-at-resume',
    plants: 'A watch that resumes after a revision skips the next one.',
    seed: 46,
    expect: /^watches: /,
    why: 'As in etcd, a watch that resumes after a revision must receive the next one.',
    edits: [
      {
        file: 'src/protocols/quorate/watch-stream.ts',
        find: '    this.lastChange = after;\n    this.follow(after);\n',
        replace:
          '    this.lastChange = after;\n    this.follow(Math.min(after + 1, this.call.revision) as Revision);\n',
      },
    ],
  },
  {
    name: 'removed-member-goes-on',
    plants: 'A member that was removed does not stop.',
    seed: 62,
    expect: /^run: the removed member \S+ kept running/,
    why: 'Dissertation §4.2.3: a removed member must not keep running and disrupt the cluster.',
    edits: [
      {
        file: 'src/member/assemble.ts',
        find: 'onRemoved: context.onRemoved,',
        replace: 'onRemoved: () => {},',
      },
    ],
  },
  {
    name: 'holder-outlives-its-lease',
    plants: 'A holder that cannot renew its lease stops only after twice the TTL.',
    seed: 46,
    expect: /^locks: .* while \S+ held it/,
    why: 'As in Chubby, a client must give up its locks before the servers can expire its lease.',
    edits: [
      { file: 'src/client/locks/acquisition.ts', find: 'const stopShare = 0.1;', replace: 'const stopShare = -1;' },
    ],
  },
  { ...ofSimulator('request-id-ignored'), seed: 23, expect: /^(writes|watches): / },
  { ...ofSimulator('read-without-quorum-round'), seed: 85, expect: /^(reads|etcd): / },
];

/** Returns a simulator mutant that the chaos test must detect too. */
function ofSimulator(name: string): Mutant {
  return present(
    mutants.find((mutant) => mutant.name === name),
    `there is a planted bug ${name}`,
  );
}
