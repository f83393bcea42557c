import type { Mutant } from './mutant.js';

export const readerBugs: readonly Mutant[] = [
  {
    name: 'reader-forgets-holds',
    plants: 'A consumer whose facts have changed drops out of its release.',
    why: 'Nobody leaves a running release.',
    edits: [
      {
        file: 'src/server/config/canary/rank.ts',
        find: '  if (!isSettled && consumer.holds.includes(release.id)) return { enteredAt: release.id };\n',
        replace: '',
      },
    ],
    seeds: 40,
    expect: ['readings', 'liveness'],
  },
  {
    name: 'reader-since-falls',
    plants: 'What comes back after a release has the revision of its first publication.',
    why: 'Clients order by `since`, which never falls.',
    edits: [
      {
        file: 'src/server/config/canary/served-version.ts',
        find: 'Math.max(stable.revision, takenBackAt,',
        replace: 'Math.max(stable.revision,',
      },
    ],
    seeds: 40,
    expect: ['readings', 'liveness'],
  },
  {
    name: 'reader-snapshot-in-part',
    plants: 'A snapshot lacks the documents that a release has added.',
    why: 'No release is seen in part.',
    edits: [
      {
        file: 'src/server/config/canary/served-version.ts',
        find: 'if (releases.length === 0) return page.keys;',
        replace: 'if (releases.length >= 0) return page.keys;',
      },
    ],
    seeds: 40,
    expect: ['readings', 'liveness'],
  },
  {
    name: 'reader-keeps-taken-back',
    plants: 'Who has a release is not told that it was taken back.',
    why: 'Who had it gets what the others have.',
    edits: [{ file: 'src/server/config/canary/changes.ts', find: ': entered !== undefined;', replace: ': false;' }],
    seeds: 40,
    expect: ['readings', 'liveness'],
  },
  {
    name: 'reader-resumes-into-release',
    plants: 'A watch resumes although its new facts have put it into a release that it was never sent.',
    why: 'What a consumer has follows from the revision and its facts.',
    edits: [
      {
        file: 'src/server/config/canary/changes.ts',
        find: 'if (!consumer || after === 0) return true;',
        replace: 'if (!consumer || after >= 0) return true;',
      },
    ],
    seeds: 40,
    expect: ['readings', 'liveness'],
  },
  {
    name: 'reader-gets-the-future',
    plants: 'A watch that catches up is sent a release as it stands now, not as it stood then.',
    why: 'Every member gives the same answer at the same revision.',
    edits: [
      {
        file: 'src/server/config/canary/changes.ts',
        find: 'canaryState(namespace, key, record.modRevision)',
        replace: 'canaryState(namespace, key)',
      },
    ],
    seeds: 40,
    expect: ['readings', 'liveness'],
  },
  {
    name: 'reader-sees-unreleased',
    plants: 'Every watch is sent the versions of a release.',
    why: 'Who is not chosen sees the value for all.',
    edits: [
      {
        file: 'src/protocols/quorate/config/watch.ts',
        find: 'version.release === undefined',
        replace: 'version.version > 0',
      },
    ],
    seeds: 40,
    expect: ['readings', 'liveness'],
  },
];
