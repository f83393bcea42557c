/** Mutants of authentication and permissions. */
import type { Mutant } from './mutant.js';

const bugs: readonly Mutant[] = [
  {
    name: 'write-not-checked-when-applied',
    plants: 'A write is authorized only by the member that receives it.',
    why: 'Permissions may be revoked while a command is in flight, and that member may lag.',
    edits: [{ file: 'src/core/machine/state-machine.ts', find: '    if (denial) return denial;\n', replace: '' }],
    seeds: 60,
    expect: ['permissions'],
  },
  {
    name: 'bulk-operations-not-checked',
    plants: 'Any caller that may send a bulk packet may perform all of its operations.',
    why: 'Each operation in a packet must be authorized separately.',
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
    plants: 'A put is decoded from the log without its principal.',
    why: 'Puts have a hand-written codec, which must handle every field.',
    edits: [
      {
        file: 'src/replica/codec/batch-codec.ts',
        find: 'return { command, requestId, fingerprint, principal };',
        replace: 'return { command, requestId, fingerprint };',
      },
    ],
    seeds: 60,
    expect: ['permissions', 'refusals'],
  },
  {
    name: 'principal-lost-by-bulk-codec',
    plants: 'A bulk packet is decoded from the log without its principal.',
    why: 'Packets have a hand-written codec, which must handle every field.',
    edits: [
      { file: 'src/replica/codec/bulk-codec.ts', find: "requestId: '', principal }", replace: "requestId: '' }" },
    ],
    seeds: 60,
    expect: ['permissions', 'deduplication'],
  },
  {
    name: 'keep-alives-share-a-caller',
    plants: 'All keep-alives in a command are authorized as its first caller.',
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
    plants: 'The failure branch of a txn is not authorized.',
    why: 'Both branches must be authorized, whichever one runs.',
    edits: [
      {
        file: 'src/core/machine/auth/key-permissions.ts',
        find: 'of operation.failure)',
        replace: 'of operation.success)',
      },
    ],
    seeds: 60,
    expect: ['permissions'],
  },
  {
    name: 'rights-cache-stale',
    plants: 'The permission cache is not cleared when permissions change.',
    why: 'A revocation must take effect with the next command.',
    edits: [{ file: 'src/core/machine/auth/table.ts', find: '    this.permissionsCache.clear();\n', replace: '' }],
    seeds: 60,
  },
  {
    name: 'lease-cache-not-narrowed',
    plants: 'A caller that could write all keys of a lease stays authorized when new keys are attached.',
    why: 'Revoking or renewing a lease affects all of its keys.',
    edits: [{ file: 'src/core/machine/leases/leases.ts', find: '    onKeyLeased(lease, key);\n', replace: '' }],
    seeds: 60,
    expect: ['permissions', 'state hash'],
  },
  {
    name: 'principal-numbers-reused',
    plants: 'A new user, password or token gets the lowest free principal number.',
    why: 'Sessions and in-flight commands identify their caller by number, and would be attributed to someone else.',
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
    plants: 'A new password keeps the principal number of the old one.',
    why: 'Changing a leaked password must end its sessions.',
    edits: [
      {
        file: 'src/core/machine/auth/user-changes.ts',
        find: '{ ...user, password: passwordOf(parts, passwordHash) }',
        replace: "{ ...user, password: { id: user.password?.id ?? auth.newPrincipal(), hash: passwordHash ?? '' } }",
      },
    ],
    seeds: 60,
    expect: ['permissions', 'disclosures', 'streams', 'deduplication'],
  },
  {
    name: 'token-outlives-its-user',
    plants: 'The tokens of a deleted user are kept.',
    why: 'The tokens would become valid again for the next user with that name.',
    edits: [
      { file: 'src/core/machine/auth/user-changes.ts', find: '(token) => token.user === name', replace: '() => false' },
    ],
    seeds: 100,
  },
  {
    name: 'token-has-all-of-its-user',
    plants: 'A token has all the permissions of its user.',
    why: 'A token must also be limited by its own grants.',
    edits: [
      {
        file: 'src/core/machine/auth/table.ts',
        find: 'userPermissions.intersection(Permissions.of(holder.token.grants, true))',
        replace: 'userPermissions',
      },
    ],
    seeds: 60,
    expect: ['permissions', 'disclosures', 'streams'],
  },
  {
    name: 'ended-token-accepted',
    plants: 'Token expiry is not checked when a command is applied.',
    why: 'A token may expire while its command is in flight.',
    edits: [
      {
        file: 'src/core/machine/auth/permission.ts',
        find: 'auth.permissionsOf(principal, wallMs)',
        replace: 'auth.permissionsOf(principal, 0)',
      },
    ],
    seeds: 100,
    expect: ['permissions'],
  },
  {
    name: 'token-ends-by-own-clock',
    plants: 'Each member checks token expiry against its own clock when it applies a command.',
    why: 'Members would diverge on the same log.',
    edits: [
      {
        file: 'src/core/machine/auth/permission.ts',
        find: 'auth.permissionsOf(principal, wallMs)',
        replace: 'auth.permissionsOf(principal, Date.now())',
      },
    ],
    seeds: 60,
    expect: ['permissions', 'state hash'],
  },
  {
    name: 'stream-outlives-its-token',
    plants: 'Streams are not rechecked when a token expires.',
    why: 'No log entry announces an expiry.',
    edits: [
      {
        file: 'src/server/call/calls.ts',
        find: 'if (ended.length > 0) this.checkPermissions();',
        replace: 'if (ended.length > 0) return;',
      },
    ],
    seeds: 100,
    expect: ['disclosures', 'streams'],
  },
  {
    name: 'request-ids-shared-by-users',
    plants: 'Request IDs are deduplicated across users.',
    why: "One user would get another's response, and its own write would be dropped.",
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
    plants: 'Bulk streams are deduplicated across users.',
    why: "One user's packet would be dropped as a duplicate of another's.",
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
    plants: 'Request IDs are deduplicated per credential instead of per user.',
    why: 'A request that is retried after a new login would be applied twice.',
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
    why: 'Raft §7: a member that installs such a snapshot gives everyone full access.',
    edits: [
      {
        file: 'src/storage/snapshot-stream.ts',
        find: 'chunker.add(record);',
        replace: 'if (record[0][GENERATION_BYTES] !== RecordKind.named) chunker.add(record);',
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
        find: "    this.journal.write({ kind: 'named', name: this.prefix + name, json: undefined });\n",
        replace: '',
      },
    ],
    seeds: 60,
  },
  {
    name: 'streams-not-told-after-image',
    plants: 'Streams are not rechecked when a snapshot is installed.',
    why: 'A snapshot contains permission changes that the member never applies as entries.',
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
    plants: 'Streams are rechecked only after the entry’s changes have been sent.',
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
    plants: 'Watches on an etcd stream are authorized only when they are created.',
    why: 'Each watch needs its own permissions, which the stream does not track.',
    edits: [{ file: 'src/server/call/streaming-call.ts', find: 'this.running?.checkPermissions?.();', replace: '' }],
    seeds: 60,
    expect: ['disclosures', 'streams'],
  },
  {
    name: 'etcd-watch-keeps-documents',
    plants: 'A watch of all keys keeps sending documents to a former administrator.',
    why: 'Permission for all keys does not include documents.',
    edits: [{ file: 'src/protocols/etcd/watch-stream.ts', find: 'else watch.onPermissionsChanged();', replace: '' }],
    seeds: 100,
    expect: ['disclosures'],
  },
  {
    name: 'read-not-checked-after-barrier',
    plants: 'A read is authorized only when it arrives.',
    why: 'The read could return data written after its permission was revoked.',
    edits: [{ file: 'src/server/call/call.ts', find: '      this.caller.check();\n', replace: '' }],
    seeds: 60,
    expect: ['disclosures'],
  },
  {
    name: 'refused-without-catching-up',
    plants: 'A member denies a request without first catching up on permission changes.',
    why: 'The grant may just have been acknowledged by another member.',
    edits: [
      { file: 'src/server/call/caller.ts', find: 'this.calls.authenticator.catchUp()', replace: 'Promise.resolve()' },
    ],
    seeds: 60,
    expect: ['refusals'],
  },
  {
    name: 'caller-not-looked-for-again',
    plants: 'A caller that was unknown when its request arrived is never identified again.',
    why: 'A past bug: a member that has just joined knows no users until the request has waited for the log.',
    edits: [{ file: 'src/server/call/caller.ts', find: 'auth.revision === this.identifiedAt', replace: 'true' }],
    seeds: 100,
    expect: ['refusals'],
  },
];

export const permissionBugs = bugs.map((bug): Mutant => ({ ...bug, users: true }));
