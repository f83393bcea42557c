import type { Socket } from 'node:net';
import { TLSSocket } from 'node:tls';
import type { Key } from '../../base/ids.js';
import { limits } from '../../base/limits.js';
import { prefixEnd } from '../../base/ranges.js';
import { type Need, need } from '../../model/grant.js';
import { childPrefix, systemPaths } from '../../model/znode-path.js';
import type { CommandQueue } from '../../replica/command-queue.js';
import { Access } from '../../server/access.js';
import type { Calls } from '../../server/calls.js';

/** What the audit and the count of anonymous callers call it. */
export const callPath = 'zookeeper';

/** A connection as the cluster's users and the audit see it. Each login makes another one. */
export class Caller extends Access {
  private constructor(calls: Calls, socket: Socket, credential: string | undefined) {
    const metadata = { get: () => (credential === undefined ? [] : [credential]) };
    const isEncrypted = socket instanceof TLSSocket;
    const call = { metadata, deadline: Number.POSITIVE_INFINITY, socket, isEncrypted, onOver() {} };
    super(calls, call, callPath, limits.defaultDeadlineMs);
  }

  /** By its certificate, if it has one. */
  static of(calls: Calls, socket: Socket): Caller {
    const caller = new Caller(calls, socket, undefined);
    caller.admit(() => {});
    return caller;
  }

  /** @param credential as in an Authorization header */
  showing(credential: string): Promise<Caller> {
    const caller = new Caller(this.calls, this.caller.socket, credential);
    return new Promise((resolve) => caller.admit(() => resolve(caller)));
  }

  after<T>(promise: Promise<T>, step: (value: T) => void): void {
    promise.then(step).catch((thrown: unknown) => this.calls.errorOf(thrown, callPath));
  }

  get queue(): CommandQueue {
    return this.calls.queues.ofStreams(this.caller);
  }

  /** Users are on, and it has no right at all. */
  get isStranger(): boolean {
    return !this.rights.allows(need.status);
  }

  /** To read the data or the ACL of a node. */
  needToRead(path: Key): Need {
    return systemPaths.includes(path) ? need.status : need.keys('read', path);
  }

  /** To know that a node is there. Clients look for each parent of their own nodes, so a grant below it is enough. */
  needToSee(path: Key): Need {
    const own = this.needToRead(path);
    if (this.rights.allows(own)) return own;
    const prefix = childPrefix(path);
    const below = need.some(need.keys('read', prefix, prefixEnd(prefix)));
    return this.rights.allows(below) ? below : own;
  }

  sees(path: Key): boolean {
    const { rights } = this;
    return rights.isAdmin || rights.allows(this.needToSee(path));
  }
}
