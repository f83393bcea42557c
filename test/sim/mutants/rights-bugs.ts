/** Users and their rights. */
import type { Mutant } from './mutant.js';

const bugs: readonly Mutant[] = [
  {
    name: 'write-not-checked-when-applied',
    plants: 'A write is checked only by the member that takes it.',
    why: 'Rights may go while a command is on its way, and that member may lag.',
    edits: [{ file: 'src/core/machine/state-machine.ts', find: '    if (denial) return denial;\n', replace: '' }],
    seeds: 60,
    expect: ['permissions'],
  },
  {
    name: 'bulk-operations-not-checked',
    plants: 'Who may send a packet may do all that is in it.',
    why: 'Each operation of a packet is a write of its own.',
    edits: [
      {
        file: 'src/core/machine/state-machine.ts',
        find: '    return checkFreshPacket(',
        replace: '    parts.principal = MEMBER;\n    return checkFreshPacket(',
      },
      {
        file: 'src/core/machine/state-machine.ts',
        find: '  type MemberId,\n',
        replace: '  MEMBER,\n  type MemberId,\n',
      },
    ],
    seeds: 60,
    expect: ['permissions'],
  },
  {
    name: 'principal-lost-by-put-codec',
    plants: 'A put is read from the log without its caller.',
    why: 'Puts have a codec of their own, which must know every field.',
    edits: [
      {
        file: 'src/replica/codec/batch-codec.ts',
        find: 'return { command, requestId, principal };',
        replace: 'return { command, requestId };',
      },
    ],
    seeds: 60,
    expect: ['permissions', 'refusals'],
  },
  {
    name: 'principal-lost-by-bulk-codec',
    plants: 'A packet is read from the log without its caller.',
    why: 'Packets have a codec of their own, which must know every field.',
    edits: [
      { file: 'src/replica/codec/bulk-codec.ts', find: "requestId: '', principal }", replace: "requestId: '' }" },
    ],
    seeds: 60,
    expect: ['permissions', 'deduplication'],
  },
  {
    name: 'keep-alives-share-a-caller',
    plants: 'All keep-alives of a command are judged as those of its first caller.',
    why: 'A member puts the keep-alives of all its streams into one command.',
    edits: [
      {
        file: 'src/core/machine/commands/lease-keep-alive.ts',
        find: 'principals?.[ttlsMs.length]',
        replace: 'principals?.[0]',
      },
    ],
    seeds: 60,
    expect: ['permissions'],
  },
  {
    name: 'txn-checks-one-branch',
    plants: 'The branch for failure of a txn needs no rights.',
    why: 'Both branches count, whichever is taken.',
    edits: [
      { file: 'src/core/machine/auth/key-rights.ts', find: 'of operation.failure)', replace: 'of operation.success)' },
    ],
    seeds: 60,
    expect: ['permissions'],
  },
  {
    name: 'rights-cache-stale',
    plants: 'What a caller may do is remembered across changes.',
    why: 'A grant that is revoked is gone from the next command on.',
    edits: [{ file: 'src/core/machine/auth/table.ts', find: '    this.rightsCache.clear();\n', replace: '' }],
    seeds: 60,
  },
  {
    name: 'lease-cache-not-narrowed',
    plants: 'Who could write all keys of a lease is taken to be able to write those that come later.',
    why: 'Who ends a lease or keeps it alive decides about all its keys.',
    edits: [{ file: 'src/core/machine/leases/leases.ts', find: '    onKeyLeased(lease, key);\n', replace: '' }],
    seeds: 60,
    expect: ['permissions', 'state hash'],
  },
  {
    name: 'principal-numbers-reused',
    plants: 'A new user, password or token gets the lowest number that is free.',
    why: 'Sessions and commands on their way name their caller by number, and would become those of somebody else.',
    edits: [
      {
        file: 'src/core/machine/auth/table.ts',
        find: '    const lastPrincipal = (this.state.lastPrincipal + 1) as Principal;\n',
        replace:
          '    let lastPrincipal = (UNKNOWN_CALLER + 1) as Principal;\n    while (this.principals.has(lastPrincipal) || lastPrincipal === this.state.lastPrincipal) lastPrincipal++;\n',
      },
    ],
    seeds: 60,
    expect: ['permissions', 'disclosures', 'streams', 'deduplication'],
  },
  {
    name: 'session-outlives-its-password',
    plants: 'A new password has the number of the one before.',
    why: 'Who changes a password that has leaked must be rid of its sessions.',
    edits: [
      {
        file: 'src/core/machine/auth/user-changes.ts',
        find: '{ ...user, password: passwordOf(auth, passwordHash) }',
        replace: "{ ...user, password: { id: user.password?.id ?? auth.newPrincipal(), hash: passwordHash ?? '' } }",
      },
    ],
    seeds: 60,
    expect: ['permissions', 'disclosures', 'streams', 'deduplication'],
  },
  {
    name: 'token-outlives-its-user',
    plants: 'The tokens of a deleted user are kept.',
    why: 'They would be good again for the next user of that name.',
    edits: [
      { file: 'src/core/machine/auth/user-changes.ts', find: '(token) => token.user === name', replace: '() => false' },
    ],
    seeds: 100,
  },
  {
    name: 'token-has-all-of-its-user',
    plants: 'A token may do all that its user may.',
    why: 'It may do only what its own grants allow, too.',
    edits: [
      {
        file: 'src/core/machine/auth/table.ts',
        find: 'userRights.intersection(Rights.of(holder.token.grants, true))',
        replace: 'userRights',
      },
    ],
    seeds: 60,
    expect: ['permissions', 'disclosures', 'streams'],
  },
  {
    name: 'ended-token-accepted',
    plants: 'The end of a token is not looked at when a command is applied.',
    why: 'A token may end while its command is on its way.',
    edits: [
      {
        file: 'src/core/machine/auth/permission.ts',
        find: 'auth.rightsOf(principal, wallMs)',
        replace: 'auth.rightsOf(principal, 0)',
      },
    ],
    seeds: 100,
    expect: ['permissions'],
  },
  {
    name: 'token-ends-by-own-clock',
    plants: 'Each member looks at its own clock for the end of a token when it applies a command.',
    why: 'Members would make different states of one log.',
    edits: [
      {
        file: 'src/core/machine/auth/permission.ts',
        find: 'auth.rightsOf(principal, wallMs)',
        replace: 'auth.rightsOf(principal, Date.now())',
      },
    ],
    seeds: 60,
    expect: ['permissions', 'state hash'],
  },
  {
    name: 'stream-outlives-its-token',
    plants: 'Streams are not looked at when a token ends.',
    why: 'No entry of the log says that it has.',
    edits: [{ file: 'src/server/call/calls.ts', find: 'if (ended.length > 0) this.checkPermissions();', replace: '' }],
    seeds: 100,
    expect: ['disclosures', 'streams'],
  },
  {
    name: 'request-ids-shared-by-users',
    plants: 'Request ids are remembered without their user.',
    why: "One user would get another's answer, and its own write would be dropped.",
    edits: [
      {
        file: 'src/core/machine/state-machine.ts',
        find: 'scopeToUser(this.auth, this.parts.principal, requestId)',
        replace: 'requestId',
      },
    ],
    seeds: 60,
    expect: ['deduplication'],
  },
  {
    name: 'bulk-streams-shared-by-users',
    plants: 'Streams of bulk writes are remembered without their user.',
    why: "One user's packet would be taken for a repeat of another's.",
    edits: [
      {
        file: 'src/core/machine/state-machine.ts',
        find: 'scopeToUser(this.auth, parts.principal, command.stream)',
        replace: 'command.stream',
      },
    ],
    seeds: 60,
    expect: ['deduplication'],
  },
  {
    name: 'request-ids-apart-by-credential',
    plants: 'Request ids are remembered for each password and token, and not for their user.',
    why: 'Who logs in anew and repeats a request would have it applied twice.',
    edits: [
      {
        file: 'src/core/machine/auth/permission.ts',
        find: 'auth.holderOf(principal)?.user.id',
        replace: 'auth.holderOf(principal) && principal',
      },
    ],
    seeds: 60,
    expect: ['deduplication'],
  },
  {
    name: 'users-missing-from-image',
    plants: 'Snapshots leave out users, roles and tokens.',
    why: 'Raft §7: a member that takes such an image lets everybody do everything.',
    edits: [
      {
        file: 'src/storage/snapshot-stream.ts',
        find: 'chunker.add(record);',
        replace: 'if (record[0][GENERATION_BYTES] !== Kind.auth) chunker.add(record);',
      },
    ],
    seeds: 60,
  },
  {
    name: 'deleted-rights-back-at-restart',
    plants: 'Users, roles and tokens are deleted in memory only.',
    why: 'They would be back after a restart.',
    edits: [
      {
        file: 'src/core/machine/auth/record-map.ts',
        find: "    this.journal.write({ kind: 'auth', name: this.prefix + name, json: undefined });\n",
        replace: '',
      },
    ],
    seeds: 60,
  },
  {
    name: 'streams-not-told-after-image',
    plants: 'Streams are not checked when an image takes the place of the state.',
    why: 'An image brings changes of rights that the member never applies.',
    edits: [
      {
        file: 'src/replica/applier.ts',
        find: '    this.onPermissionsChanged();\n    this.hub.reset(',
        replace: '    this.hub.reset(',
      },
    ],
    seeds: 100,
    expect: ['disclosures', 'streams'],
  },
  {
    name: 'streams-told-after-the-hub',
    plants: 'Streams are checked after the changes of the entry have gone out.',
    why: 'One entry may hold a revocation and, after it, a write.',
    edits: [
      {
        file: 'src/replica/applier.ts',
        find: '    if (machine.auth.revision !== authRevision) this.onPermissionsChanged();\n',
        replace: '',
      },
      {
        file: 'src/replica/applier.ts',
        find: '    const appliedAt =',
        replace: '    if (machine.auth.revision !== authRevision) this.onPermissionsChanged();\n    const appliedAt =',
      },
    ],
    seeds: 60,
    expect: ['disclosures'],
  },
  {
    name: 'etcd-watch-keeps-its-rights',
    plants: "The watches of a stream of etcd's API are checked only when they are made.",
    why: 'Each of them has needs of its own, of which the stream knows nothing.',
    edits: [{ file: 'src/server/call/streaming-call.ts', find: 'this.running?.checkPermissions?.();', replace: '' }],
    seeds: 60,
    expect: ['disclosures', 'streams'],
  },
  {
    name: 'etcd-watch-keeps-documents',
    plants: 'A watch of all keys goes on showing documents to who was an administrator.',
    why: '"All keys" opens no documents.',
    edits: [{ file: 'src/protocols/etcd/watch-stream.ts', find: 'else watch.onPermissionsChanged();', replace: '' }],
    seeds: 100,
    expect: ['disclosures'],
  },
  {
    name: 'read-not-checked-after-barrier',
    plants: 'A read is checked only when it comes in.',
    why: 'It would show what was written after its rights went.',
    edits: [{ file: 'src/server/call/call.ts', find: '      this.caller.check();\n', replace: '' }],
    seeds: 60,
    expect: ['disclosures'],
  },
  {
    name: 'refused-without-catching-up',
    plants: 'A member refuses a call by the rights that it happens to have.',
    why: 'The grant may just have been acknowledged by another member.',
    edits: [
      { file: 'src/server/call/caller.ts', find: 'this.calls.authenticator.catchUp()', replace: 'Promise.resolve()' },
    ],
    seeds: 60,
    expect: ['refusals'],
  },
  {
    name: 'caller-not-looked-for-again',
    plants: 'Who was not known when a call came in stays without a name.',
    why: 'Found here: a member that has just joined knows of no users, and of all once the call has waited for the log.',
    edits: [{ file: 'src/server/call/caller.ts', find: 'auth.revision === this.identifiedAt', replace: 'true' }],
    seeds: 100,
    expect: ['refusals'],
  },
  {
    name: 'users-before-their-level',
    plants: 'Changes of users are proposed while members of an older version are there.',
    why: 'Those cannot read the command.',
    edits: [{ file: 'src/server/call/change-auth.ts', find: 'levelFor(change),', replace: 'since.first,' }],
    seeds: 60,
    expect: ['levels'],
  },
];

export const rightsBugs = bugs.map((bug): Mutant => ({ ...bug, users: true }));
