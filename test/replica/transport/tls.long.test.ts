/**
 * Tests mutual TLS between members: the transport contract, rejections and their messages, and migration from plain
 * text.
 */
import { connect } from 'node:net';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { type ClusterId, type MemberId, term } from '../../../src/base/ids.js';
import { silentLog } from '../../../src/base/log.js';
import type { CredentialTexts } from '../../../src/net/tls/credentials.js';
import { MemberNames } from '../../../src/net/tls/member-names.js';
import type { PeerTls } from '../../../src/net/tls/member-tls.js';
import { GrpcTransport, type GrpcTransportOptions } from '../../../src/replica/transport/grpc.js';
import { authority, clientTexts, credentialsOf, memberTexts, type TestAuthority } from '../../support/certificates.js';
import { freePorts } from '../../support/ports.js';
import { until } from '../../support/until.js';
import { A, B, C, chunksOf, heartbeat, meta, newcomer, Recorder, Warnings } from './fixture.js';
import { transportSuite } from './transport-suite.js';

const clusterId = 77 as ClusterId;
const names = new Map<MemberId, string>([
  [A, 'a'],
  [B, 'b'],
  [C, 'c'],
]);

/** Created once, because generating certificates takes longer than most tests. */
const certificates = authority().then(async (ca) => {
  const texts = new Map<MemberId, CredentialTexts>();
  for (const [id, name] of names) texts.set(id, await memberTexts(ca, name));
  return { ca, texts };
});

async function cluster() {
  const { ca, texts } = await certificates;
  const addresses = new Map<MemberId, string>();
  for (const id of names.keys()) addresses.set(id, `127.0.0.1:${(await freePorts(1))[0]}`);
  const addressOf = (id: MemberId) => addresses.get(id) ?? '';
  const tlsOf = (own: CredentialTexts, mode: PeerTls['mode'] = 'require'): PeerTls => ({
    credentials: credentialsOf(own),
    names: new MemberNames('test'),
    mode,
  });
  const textsOf = (id: MemberId) => texts.get(id) as CredentialTexts;
  const create = (self: MemberId, options: Partial<GrpcTransportOptions> = {}) =>
    new GrpcTransport({
      self: { id: self, name: names.get(self) ?? '', peerAddress: addressOf(self) },
      peers: [...names].filter(([id]) => id !== self).map(([id, name]) => ({ id, name, address: addressOf(id) })),
      clusterId,
      incarnation: 1,
      peerStatus: () => newcomer,
      log: silentLog,
      tls: tlsOf(textsOf(self)),
      ...options,
    });
  const move = async (id: MemberId) => void addresses.set(id, `127.0.0.1:${(await freePorts(1))[0]}`);
  return { ca, addressOf, create, move, tlsOf, textsOf };
}

transportSuite('grpc over TLS', async () => {
  const { create, addressOf, move } = await cluster();
  return { create: (self, peerStatus) => create(self, { peerStatus }), addressOf, move };
});

describe('members with certificates', () => {
  const running: GrpcTransport[] = [];
  let known: Awaited<ReturnType<typeof cluster>>;
  let ca: TestAuthority;
  beforeEach(async () => {
    known = await cluster();
    ca = known.ca;
  });
  afterEach(async () => {
    await Promise.all(running.splice(0).map((transport) => transport.stop()));
  });

  async function start(transport: GrpcTransport): Promise<Recorder> {
    const recorder = new Recorder();
    running.push(transport);
    await transport.start(recorder);
    return recorder;
  }

  /** Starts A with a valid certificate and B with the given TLS settings. Returns the warnings that each one logs. */
  async function complaints(
    tls: PeerTls | undefined,
  ): Promise<{ ours: Warnings; theirs: Warnings; recorder: Recorder }> {
    const [ours, theirs] = [new Warnings(), new Warnings()];
    const recorder = await start(known.create(A, { log: ours }));
    await start(known.create(B, { log: theirs, tls }));
    return { ours, theirs, recorder };
  }

  it.each<[string, (of: TestAuthority) => Promise<CredentialTexts>, RegExp, RegExp]>([
    [
      'of another member',
      (of) => memberTexts(of, 'c'),
      /rejected a peer connection: the caller claims to be b, but its certificate is for another member/,
      /a at 127.0.0.1:\d+ rejected the connection: the caller claims to be b/,
    ],
    [
      'of a client',
      (of) => clientTexts(of, 'b'),
      /rejected a connection to the peer port: 127.0.0.1:\d+ presented a certificate that is not a member certificate: expected URI spiffe:\/\/test\/member/,
      /a at .* rejected the connection: this connection presented a certificate that is not a member certificate/,
    ],
    [
      'of another cluster',
      async () => memberTexts(await authority('other'), 'b'),
      /cannot connect to b at .*: it presented a certificate that is not signed by a CA that this member trusts/,
      /cannot connect to a at .*: it presented a certificate that is not signed by a CA that this member trusts/,
    ],
    [
      'that has expired',
      (of) => memberTexts(of, 'b', -1),
      /presented a certificate \(CN=b\) that has expired \(on \d{4}-\d\d-\d\d\): renew it/,
      /a at .* rejected the connection: .* has expired/,
    ],
  ])(
    'reject a peer with a certificate %s, and both sides log the reason',
    async (_what, make, ourWords, theirWords) => {
      const { ours, theirs, recorder } = await complaints(known.tlsOf(await make(ca)));
      await until(
        'both have logged a warning',
        () => ours.lines.some((line) => ourWords.test(line)) && theirs.lines.some((line) => theirWords.test(line)),
      ).catch(() => undefined);
      expect(ours.lines).toContainEqual(expect.stringMatching(ourWords));
      expect(theirs.lines).toContainEqual(expect.stringMatching(theirWords));
      expect([recorder.events, recorder.messages]).toEqual([[], []]);
    },
  );

  it('reject a peer without TLS, and both sides log the fix', async () => {
    const { ours, theirs, recorder } = await complaints(undefined);
    await until('both have logged a warning', () => ours.lines.length >= 2 && theirs.lines.length >= 2);
    expect(ours.lines.toSorted()).toEqual([
      expect.stringMatching(
        /^cannot connect to b at .*: it closed the connection during the TLS handshake: it is stopping, or has no/,
      ),
      expect.stringMatching(/^rejected a connection to the peer port: 127.0.0.1:\d+ does not use TLS/),
    ]);
    expect(theirs.lines.toSorted()).toEqual([
      expect.stringMatching(/^a at .* rejected the connection: this connection does not use TLS/),
      expect.stringMatching(/^rejected a connection to the peer port: 127.0.0.1:\d+ uses TLS, but this member has no/),
    ]);
    expect(recorder.messages).toEqual([]);
  });

  it('accept all streams from an unknown member but ignore its forwarded commands', async () => {
    const b = known.create(B, { peers: [] });
    const [a, heard] = [known.create(A, { peerStatus: () => ({ ...newcomer, bootstrapped: true }) }), await start(b)];
    await start(a);
    await until('both are connected', () => a.isConnected(B) && b.isConnected(A));
    expect(await a.sendSnapshot(B, term(1), meta, chunksOf(3, 1), async () => 'hash')).toBe(true);
    a.send({ kind: 'forward', from: A, to: B, incarnation: 1, firstSequence: 1, commands: [Buffer.of(1)] });
    a.send(heartbeat(A, B, 1));
    await until('the heartbeat has arrived', () => heard.rounds.length === 1);
    expect(heard.messages.map(({ kind }) => kind)).toEqual(['heartbeat']);
  });

  it('migrate from plain text to TLS one at a time without losing connectivity', async () => {
    const stages = [undefined, 'accept', 'prefer', 'require'] as const;
    const created = (id: MemberId, stage: (typeof stages)[number], incarnation: number) =>
      known.create(id, { incarnation, tls: stage && known.tlsOf(known.textsOf(id), stage) });
    let [a, b] = [created(A, undefined, 1), created(B, undefined, 1)];
    let heard = [await start(a), await start(b)];
    let round = 0;
    const talk = async () => {
      round++;
      await until('both are connected', () => a.isConnected(B) && b.isConnected(A));
      a.send(heartbeat(A, B, round));
      b.send(heartbeat(B, A, round));
      await until('both have heard', () => heard.every(({ rounds }) => rounds.includes(round)));
    };
    await talk();
    for (const [at, stage] of stages.entries()) {
      if (stage === undefined) continue;
      await a.stop();
      a = created(A, stage, at + 1);
      heard = [await start(a), heard[1] as Recorder];
      await talk();
      await b.stop();
      b = created(B, stage, at + 1);
      heard = [heard[0] as Recorder, await start(b)];
      await talk();
    }
  });

  it('keep communicating while a thousand handshakes are stalled', async () => {
    const [a, b] = [known.create(A), known.create(B)];
    const heard = await start(b);
    await start(a);
    await until('they are connected', () => a.isConnected(B) && b.isConnected(A));
    const port = Number(known.addressOf(B).split(':')[1]);
    const open = Array.from({ length: 1_000 }, () => {
      const socket = connect(port, '127.0.0.1');
      socket.on('error', () => undefined);
      socket.write(Buffer.of(0x16, 3, 1));
      return socket;
    });
    for (let round = 1; round <= 20; round++) {
      a.send(heartbeat(A, B, round));
      await until('it has arrived', () => heard.rounds.includes(round));
    }
    await until('all are closed', () => open.every(({ destroyed }) => destroyed));
    expect(a.isConnected(B) && b.isConnected(A)).toBe(true);
  });
});
