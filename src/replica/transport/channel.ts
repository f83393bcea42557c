/** The settings of connections between members, and the channel that carries Raft snapshots. */
import { connect } from 'node:net';
import { connect as connectTls } from 'node:tls';
import { parseAddress } from '../../base/address.js';
import { present } from '../../base/assert.js';
import { limits } from '../../base/limits.js';
import type { Log } from '../../base/log.js';
import { Channel } from '../../net/grpc/channel.js';
import type { SessionOptions } from '../../net/grpc/session.js';
import type { PeerTls } from '../../net/tls/member-tls.js';
import { peerClientTls } from './peer-tls.js';

/** A silent connection is given up after this long without an answer to a ping, twice. TCP alone may wait minutes; a new connection works at once. */
const KEEPALIVE_MS = 5_000;
/** Of an image all that the windows hold is before the ping: so a line of 400 KiB a second will do. */
const IMAGE_PING_ANSWER_MS = 20_000;
const CONNECT_MS = 20_000;

export function sessionOptions(log: Log): SessionOptions {
  return {
    windowBytes: limits.peerWindowBytes,
    keepaliveTimeMs: KEEPALIVE_MS,
    keepaliveTimeoutMs: KEEPALIVE_MS,
    // No more for a slow line: drains and health checks wait until a dead member is given up, and what was lost with its connection is sent again.
    slowPeerMs: 0,
    onBug: (thrown) => log.error({ err: thrown }, 'a connection to another member failed; this is a bug'),
  };
}

/** A peer, by where it was reached. */
export interface Called {
  readonly address: string;
  /** Undefined: not known. */
  readonly knownName: string | undefined;
}

/** Opens a channel with its own connection to a peer, for one snapshot. */
export function snapshotChannel({ address, knownName }: Called, tls: PeerTls | undefined, log: Log): Channel {
  const target = present(parseAddress(address), `${address} is a peer address`);
  return new Channel({
    ...sessionOptions(log),
    keepaliveTimeoutMs: IMAGE_PING_ANSWER_MS,
    authority: address,
    isEncrypted: tls !== undefined,
    dial: () => (tls ? connectTls({ ...target, ...peerClientTls(knownName, tls) }) : connect(target)),
    messageBytes: limits.peerMessageBytes,
    connectMs: CONNECT_MS,
    reconnectStartMs: 0,
    reconnectCapMs: 0,
  });
}
