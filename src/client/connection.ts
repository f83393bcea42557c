/** What config, registry and cluster calls share: the members, request ids, and everything that ends when the client is closed. */

import { randomBytes } from 'node:crypto';
import { QuorateError } from '../base/errors.js';
import { silentLog } from '../base/log.js';
import {
  authService,
  clusterService,
  type ListMembersResponse,
  type LoginResponse,
} from '../wire/proto/gen/quorate.js';
import { flag, milliseconds, wrong } from './checks.js';
import { ClientCall, type Procedure } from './client-call.js';
import { OwnConsumer } from './consumer.js';
import { chooseCredentials } from './credentials.js';
import type { Endpoint } from './endpoint.js';
import { parseEndpoint, parseEndpoints, wantTls } from './endpoint-list.js';
import { cancelled, messageOf, reasonOf } from './errors.js';
import { Identity } from './identity.js';
import { opaque } from './opaque.js';
import { type CallOptions, type ConnectOptions, defaultTuning, type Tuning } from './options.js';
import { encodeRequest } from './request.js';
import { type Answer, Ring } from './ring.js';
import { secureContext, tlsFromEnvironment } from './tls.js';
import type { OpenTransport } from './transport.js';
import { WaitingCalls } from './waiting.js';

/** Something that lives until the client is closed, such as a watch. */
export interface Closable {
  close(): void;
}

const noOptions: CallOptions = {};

const listMembers = {
  method: clusterService.listMembers,
  convert: ({ header, members }: ListMembersResponse) => ({
    // One that was never started has none.
    addresses: members.map(({ clientAddress }) => clientAddress).filter((address) => address !== ''),
    hash: header?.membersHash ?? 0,
  }),
};

const login = { method: authService.login, isLogin: true, convert: (response: LoginResponse) => response };

export class Connection {
  readonly ring: Ring;
  readonly identity: Identity;
  readonly consumer: OwnConsumer;
  /** Time for one call unless it says otherwise. */
  readonly timeoutMs: number;
  /** Called before each unary call that changes something. */
  beforeWrite: (() => void) | undefined;
  private readonly waiting: WaitingCalls;
  private readonly adopted = new Set<Closable>();
  private requestPrefix: string | undefined;
  private requests = 0;
  private isClosed = false;
  private asking = false;
  /** Not before this; performance.now() milliseconds. */
  private askMembersAt = 0;

  /** @throws QuorateError INVALID_FIELD for endpoints that are none, TypeError for what cannot be options */
  constructor(options: ConnectOptions, open: OpenTransport, tuning: Partial<Tuning> = {}) {
    const fullTuning = { ...defaultTuning, ...tuning };
    const log = options?.log ?? silentLog;
    const addresses = parseEndpoints(options?.endpoints);
    if (typeof log.warn !== 'function') throw wrong('log', 'a log with debug, info, warn and error', log);
    const tls = options.tls ?? (wantTls(options.endpoints) ? tlsFromEnvironment(process.env) : undefined);
    const random = options.random ?? Math.random;
    // What is wrong with it is said at once.
    secureContext(tls);
    this.ring = new Ring(
      addresses,
      (address) => open(address, tls, fullTuning),
      fullTuning,
      log,
      random,
      () => this.askMembers(),
    );
    this.timeoutMs = milliseconds(options.timeoutMs ?? 10_000, 'timeoutMs');
    this.consumer = new OwnConsumer(options.consumer, process.env);
    this.waiting = opaque(new WaitingCalls(fullTuning.sweepMs));
    this.identity = new Identity(
      flag(options.anonymous ?? false, 'anonymous') ? {} : chooseCredentials(options, process.env),
      async (user, password, only) => (await this.login(user, password, noOptions, only)).session,
      log,
    );
  }

  get closed(): boolean {
    return this.isClosed;
  }

  /** A new id for a mutation: the members apply it once however often it is sent. */
  nextRequestId(): string {
    this.requestPrefix ??= `${randomBytes(9).toString('base64url')}-`;
    this.requests++;
    return this.requestPrefix + this.requests.toString(36);
  }

  /**
   * Calls a unary method, on as many members as it takes.
   * @param request holds the request id if the method is a mutation
   * @param only ask this endpoint alone, once
   * @throws TypeError as a rejection, when something in the request or the options has a type that it cannot have
   */
  unary<Req extends object, Res extends Answer, Result>(
    procedure: Procedure<Req, Res, Result>,
    request: Req,
    options: CallOptions = noOptions,
    only?: Endpoint,
  ): Promise<Result> {
    return new Promise((resolve, reject) => {
      if (this.isClosed) {
        reject(cancelled('the client is closed'));
        return;
      }
      const { signal } = options;
      if (signal && typeof signal.addEventListener !== 'function') throw wrong('signal', 'an AbortSignal', signal);
      const timeoutMs = milliseconds(options.timeoutMs ?? this.timeoutMs, 'timeoutMs');
      const call = new ClientCall(this.ring, this.waiting, this.identity, procedure, resolve, reject);
      const writes = procedure.writes ?? 'requestId' in request;
      if (writes) this.beforeWrite?.();
      call.start(encodeRequest(procedure.method.request, request), timeoutMs, signal, only, writes);
    });
  }

  login(user: string, password: string, options?: CallOptions, only?: Endpoint): Promise<LoginResponse> {
    return this.unary(login, { user, password }, options, only).catch((error: unknown) => {
      if (reasonOf(error) !== 'LOGIN_FAILED' || password === password.trim()) throw error;
      // No editor shows them.
      throw new QuorateError('LOGIN_FAILED', `${messageOf(error)} (spaces around a password count)`);
    });
  }

  /** @throws QuorateError INVALID_FIELD */
  endpointAt(address: string): Endpoint {
    const found = this.ring.find(parseEndpoint(address));
    if (!found) throw new QuorateError('INVALID_FIELD', `'${address}' is none of the client's endpoints`);
    return found;
  }

  /** Members come and go: calls go to those that are there. In the background, and nobody hears of it when it fails: the next answer asks again. */
  private askMembers(): void {
    const now = performance.now();
    const { membersMs } = this.ring.tuning;
    if (this.isClosed || this.asking || now < this.askMembersAt || membersMs === Number.POSITIVE_INFINITY) return;
    this.asking = true;
    this.askMembersAt = now + membersMs;
    const learn = ({ addresses, hash }: ReturnType<typeof listMembers.convert>) => {
      this.asking = false;
      this.ring.learn(addresses, hash);
    };
    const giveUp = () => {
      this.asking = false;
    };
    // A client that was made for one call is closed by then.
    setImmediate(() => {
      if (this.isClosed) return;
      new ClientCall(this.ring, this.waiting, this.identity, listMembers, learn, giveUp).start(
        listMembers.method.request.encode({}),
        this.timeoutMs,
        undefined,
        undefined,
      );
    });
  }

  /** Takes in something that is to be closed with the client. False: the client is closed already. */
  adopt(closable: Closable): boolean {
    if (this.isClosed) return false;
    this.adopted.add(closable);
    return true;
  }

  release(closable: Closable): void {
    this.adopted.delete(closable);
  }

  /** Ends every call, stream, timer and channel. The promise is for last words that are on their way. */
  close(): Promise<unknown> | undefined {
    if (this.isClosed) return undefined;
    this.isClosed = true;
    for (const closable of [...this.adopted]) closable.close();
    this.adopted.clear();
    this.waiting.abortAll(cancelled('the client was closed'));
    return this.ring.close();
  }
}
