import type { Mutant } from './mutant.js';

export const clientBugs: readonly Mutant[] = [
  {
    name: 'client-never-hedges',
    plants: 'A call waits for a stuck member until its timeout.',
    why: 'A call goes to another member after 2.5 s.',
    edits: [
      {
        file: 'src/client/connection/client-call.ts',
        find: 'if (now < this.hedgeAt || now >= this.deadline) return;',
        replace: 'if (now > 0) return;',
      },
    ],
    seeds: 40,
    client: true,
    expect: ['calls', 'leases'],
  },
  {
    name: 'client-stays-after-hedge',
    plants: 'A hedged call does not move later calls away from the stuck member.',
    why: 'Only the first call may pay for finding a failed member.',
    edits: [
      {
        file: 'src/client/connection/client-call.ts',
        find: "if (!isReceiving) this.ring.leave(newest.endpoint, 'timed out waiting for a response');",
        replace: 'if (!isReceiving) this.ring.recheckForeign();',
      },
    ],
    seeds: 4,
    client: true,
    stored: "a writer's member",
    expect: ['calls'],
  },
  {
    name: 'client-keeps-dead-connection',
    plants: 'A connection whose probe times out stays in use.',
    why: 'A NAT or a load balancer can lose a connection without closing it.',
    edits: [
      {
        file: 'src/client/connection/probed-channel.ts',
        find: 'this.aliveAt < sentAt) this.reconnect();',
        replace: 'this.aliveAt < 0) this.reconnect();',
      },
    ],
    seeds: 4,
    client: true,
    stored: 'a NAT forgets',
    expect: ['calls', 'freshness', 'leases'],
  },
  {
    name: 'client-watch-ignores-silence',
    plants: 'A watch stays on a stream that has gone silent.',
    why: 'A proxy keeps the connection alive while the member behind it is frozen.',
    edits: [
      {
        file: 'src/client/watch/resumable-watch.ts',
        find: 'performance.now() - this.lastMessageAt <= quietMs) return;',
        replace: 'quietMs > 0) return;',
      },
    ],
    seeds: 4,
    client: true,
    stored: "a view's member freezes",
    expect: ['freshness'],
  },
  {
    name: 'client-watch-stays-cut-off',
    plants: 'A watch stays on a member that has lost the leader.',
    why: 'A member that is cut off keeps its watches open, but sends no changes.',
    edits: [
      {
        file: 'src/client/watch/resumable-watch.ts',
        find: 'if (leaderContactAgeMs > limit && ring.size > 1) {',
        replace: 'if (leaderContactAgeMs > limit && ring.size < 0) {',
      },
    ],
    seeds: 4,
    client: true,
    stored: "a view's member is cut off",
    expect: ['freshness'],
  },
  {
    name: 'client-watch-skips-revision',
    plants: 'A watch resumes one revision too late.',
    why: 'A watch resumes on any member without gaps.',
    edits: [
      {
        file: 'src/client/watch/resumable-watch.ts',
        find: '...protocol.request(this.revision), progressMs',
        replace: '...protocol.request(this.revision && this.revision + 1), progressMs',
      },
    ],
    seeds: 4,
    client: true,
    stored: "a view's member is cut off",
    expect: ['views'],
  },
  {
    name: 'client-view-goes-back',
    plants: 'A watch that fails over starts again from any snapshot.',
    why: 'Without a quorum, a view never returns to an older list.',
    edits: [
      {
        file: 'src/client/watch/resumable-watch.ts',
        find: '    this.failures++;\n',
        replace: '    this.failures++;\n    this.revision = undefined;\n',
      },
    ],
    seeds: 4,
    client: true,
    stored: 'an older list',
    expect: ['views'],
  },
  {
    name: 'client-keep-alive-waits',
    plants: 'A keep-alive waits for a stuck member without a limit.',
    why: 'A lease must be renewed elsewhere while there is time.',
    edits: [
      {
        file: 'src/client/registry/keep-alive.ts',
        find: 'if (now - lease.sentAt < timeoutMs) return false;',
        replace: 'if (timeoutMs > 0) return false;',
      },
    ],
    seeds: 4,
    client: true,
    stored: "a lease's member freezes",
    expect: ['leases'],
  },
  {
    name: 'client-trusts-learned-address',
    plants: 'A learned address gets requests before it has shown its cluster.',
    why: 'An advertised address can lead to another cluster.',
    edits: [
      {
        file: 'src/client/connection/verified-transport.ts',
        find: 'if (!judge && !(this.isExposed && hasCredentials(path, metadata))) return true;',
        replace: 'if (path) return true;',
      },
    ],
    seeds: 4,
    client: true,
    stored: "a tunnel's member",
    expect: ['isolation'],
  },
  {
    name: 'client-verifies-once',
    plants: 'A learned address is trusted on every later connection.',
    why: 'Another process can take over an address.',
    edits: [
      {
        file: 'src/client/connection/verified-transport.ts',
        find: 'if (shown?.connection === undefined || shown.connection !== this.inner.connection) return false;',
        replace: 'if (shown === undefined) return false;',
      },
    ],
    seeds: 4,
    client: true,
    stored: 'takes over a learned address',
    expect: ['isolation'],
  },
  {
    name: 'client-hides-doubt',
    plants: 'A write whose response was lost fails with the error of its last attempt.',
    why: 'UNREACHABLE means that a write was not applied.',
    edits: [
      {
        file: 'src/client/connection/client-call.ts',
        find: 'return this.isInDoubt ? inDoubt(named) : named;',
        replace: 'return named;',
      },
    ],
    seeds: 4,
    client: true,
    stored: "a tunnel's member",
    expect: ['outcomes'],
  },
  {
    name: 'client-bulk-restarts-stream',
    plants: 'A bulk writer that fails over resends its writes under a new stream ID.',
    why: 'Bulk writes are applied exactly once.',
    edits: [
      {
        file: 'src/client/bulk/bulk-call.ts',
        find: '    this.bestError = error;\n',
        replace:
          '    this.bestError = error;\n    this.id = this.connection.nextRequestId();\n    this.offset = this.acknowledged;\n',
      },
    ],
    seeds: 4,
    client: true,
    stored: 'dies during bulk writes',
    expect: ['outcomes'],
  },
  {
    name: 'client-leaves-download',
    plants: 'A member whose large response is still arriving counts as silent.',
    why: 'Down to 256 kbit/s, a download costs no failover.',
    edits: [
      {
        file: 'src/client/connection/endpoint.ts',
        find: 'return receivingAt > 0 &&',
        replace: 'return receivingAt < 0 &&',
      },
    ],
    seeds: 4,
    client: true,
    stored: 'at 256 kbit/s',
    expect: ['calm'],
  },
  {
    name: 'client-is-not-paced',
    plants: 'The client does not ask members to pace their responses.',
    why: 'A small call must not wait behind a whole window.',
    edits: [
      {
        file: 'src/client/connection/grpc-js-transport.ts',
        find: "'grpc.primary_user_agent': pacedUserAgent,",
        replace: "'grpc.primary_user_agent': 'other',",
      },
    ],
    seeds: 4,
    client: true,
    stored: 'at 1.2 Mbit/s',
    expect: ['calls', 'calm'],
  },
  {
    name: 'client-dial-outlasts-close',
    plants: 'A socket that is still connecting outlasts its client.',
    why: 'After close(), the process can exit.',
    edits: [{ file: 'src/client/connection/dial-guard.ts', find: '    this.controller.abort();\n', replace: '' }],
    seeds: 4,
    client: true,
    stored: 'addresses drop packets',
    expect: ['closing'],
  },
];
