/** The RPCs of a model member, as the .proto files describe them. */
import type { Reason } from '../../../src/base/errors.js';
import { limits } from '../../../src/base/limits.js';
import type { Method as Handler, ServerCall, StreamCall } from '../../../src/net/grpc/call.js';
import { otherMethods } from '../../../src/net/grpc/connection.js';
import { waitUntil } from '../../../src/server/call/deadline.js';
import { Consistency } from '../../../src/wire/proto/gen/quorate/v1/Consistency.js';
import {
  authService,
  bulkService,
  clusterService,
  configService,
  registryService,
} from '../../../src/wire/proto/gen/quorate.js';
import type { Method } from '../../../src/wire/proto/schema.js';
import type { Member } from './member.js';
import { failure, ok } from './rpc.js';
import type { Entry } from './store.js';
import { WatchStream } from './watch-stream.js';

export const healthCheckPath = '/grpc.health.v1.Health/Check';
/** The only requests that need no credentials, and tell a server nothing. */
export const probePaths: readonly string[] = [healthCheckPath, authService.logout.path];
export const token = 'simulated-token';
export const serviceNamespace = 'services';

/** One request. Its waits end with NO_QUORUM at its deadline. */
interface Exchange<Res> {
  respond(response: Res): void;
  /** Waits for a read barrier. */
  read(then: () => void): void;
  /** Commits, and responds one trip later. The member can fail in between. */
  write(apply: () => Res): void;
}

export function methodsOf(member: Member): ReadonlyMap<string, Handler> {
  const methods = new Methods(member);
  serveCluster(methods, member);
  serveConfig(methods, member);
  serveRegistry(methods, member);
  serveBulk(methods, member);
  return methods.all;
}

function serveCluster(methods: Methods, member: Member): void {
  const described = ({ id, name, address }: Member) => ({ id, name, clientAddress: address });
  methods.unary(authService.logout, (_, call) => call.respond({ header: member.header() }));
  methods.unary(authService.login, (_, call) =>
    call.read(() => call.respond({ header: member.header(), session: token })),
  );
  methods.unary(clusterService.listMembers, (_, call) =>
    call.respond({ header: member.header(), members: member.cluster.members.map(described) }),
  );
  methods.unary(clusterService.rebalance, ({ avoid }, call) => {
    const target = member.cluster.members.find((each) => each.isHealthy && !each.isCrowded && !avoid.includes(each.id));
    call.respond({ header: member.header(), target: member.isCrowded && target ? described(target) : undefined });
  });
}

function documentOf({ group, key, bytes, revision }: Entry) {
  return { namespace: group, key, value: Buffer.alloc(bytes), revision, since: revision, version: revision };
}

function serveConfig(methods: Methods, member: Member): void {
  methods.unary(configService.get, ({ namespace, key, read }, call) => {
    const respond = (): void => {
      const entry = member.cluster.store.stateOf(namespace, member.applied).get(key);
      call.respond({ header: member.header(), document: entry && documentOf(entry) });
    };
    if (read?.consistency === Consistency.SERIALIZABLE) respond();
    else call.read(respond);
  });
  methods.unary(configService.put, ({ namespace, key, value, requestId }, call) =>
    call.write(() => {
      const { revision } = member.cluster.store.write(namespace, key, value.length, requestId);
      return { header: member.header(revision), version: 1 };
    }),
  );
  methods.unary(configService.report, (_, call) => call.respond({ header: member.header(), known: true }));
  const { encode } = configService.watch.response;
  methods.serverStream(configService.watch, (request, call) =>
    new WatchStream(
      member,
      call,
      { ...request, groups: [request.namespace] },
      {
        snapshot: (header, entries, more) => encode({ header, snapshot: { documents: entries.map(documentOf), more } }),
        change: (header, entry) => encode({ header, changes: { documents: [documentOf(entry)] } }),
        progress: (header, leaderContactAgeMs) => encode({ header, progress: { leaderContactAgeMs } }),
      },
    ).start(),
  );
}

function instanceOf({ group, key, bytes, revision }: Entry) {
  const metadata = { filler: 'x'.repeat(bytes) };
  return { namespace: serviceNamespace, service: group, id: key, address: '127.0.3.1', port: 80, metadata, revision };
}

function serveRegistry(methods: Methods, member: Member): void {
  methods.unary(registryService.register, ({ instance, ttlMs, requestId }, call) =>
    call.write(() => {
      const { store, clock } = member.cluster;
      const before = store.revision;
      const { revision, key } = store.write('registered', instance?.id ?? '', 0, requestId);
      const lease = revision.toString(16);
      if (revision > before)
        store.leases.set(lease, { id: lease, instance: key, ttlMs, leftMs: ttlMs, renewedAt: clock.now });
      return { header: member.header(revision), lease, ttlMs };
    }),
  );
  methods.unary(registryService.deregister, ({ lease }, call) =>
    call.write(() => {
      member.cluster.store.leases.delete(lease);
      return { header: member.header() };
    }),
  );
  methods.unary(registryService.acknowledge, (_, call) => call.respond({ header: member.header() }));
  methods.duplex(registryService.keepAlive, limits.keepAliveDeadlineMs, ({ lease: id }, call) =>
    call.write(() => {
      const lease = member.cluster.store.leases.get(id);
      if (lease) Object.assign(lease, { leftMs: lease.ttlMs, renewedAt: member.cluster.clock.now });
      return { header: member.header(), lease: id, ttlMs: lease?.ttlMs ?? 0 };
    }),
  );
  const { encode } = registryService.watch.response;
  methods.serverStream(registryService.watch, (request, call) =>
    new WatchStream(
      member,
      call,
      { ...request, groups: request.services },
      {
        snapshot: (header, entries, more) => encode({ header, snapshot: { instances: entries.map(instanceOf), more } }),
        change: (header, entry) => encode({ header, changes: { updated: [instanceOf(entry)] } }),
        progress: (header, leaderContactAgeMs) => encode({ header, progress: { leaderContactAgeMs } }),
      },
    ).start(),
  );
}

function serveBulk(methods: Methods, member: Member): void {
  methods.duplex(bulkService.write, limits.defaultDeadlineMs, ({ stream, first, operations }, call) =>
    call.write(() => {
      const { store } = member.cluster;
      const applied = store.bulkStreams.get(stream) ?? 0;
      if (first > applied + 1) return 'STREAM_GAP';
      for (const { namespace, key, value } of operations.slice(applied + 1 - first))
        store.write(namespace, Buffer.from(key).toString(), value.length);
      const upTo = first + operations.length - 1;
      store.bulkStreams.set(stream, Math.max(applied, upTo));
      return { header: member.header(store.revision), upTo };
    }),
  );
}

class Methods {
  readonly all = new Map<string, Handler>();

  constructor(private readonly member: Member) {
    this.all.set(healthCheckPath, {
      kind: 'unary',
      onCall: (_, call) => this.admit(healthCheckPath, call) && call.respond(null, Buffer.of(8, 1)),
    });
    this.all.set(otherMethods, {
      kind: 'bidi',
      onCall: () => {
        throw new Error('the client has called a method that the model lacks; add it to test/sim/client/methods.ts');
      },
    });
  }

  unary<Req extends object, Res extends object>(
    { path, request, response }: Method<object, Req, Res, object>,
    serve: (request: Req, call: Exchange<Res | Reason>) => void,
  ): void {
    this.all.set(path, {
      kind: 'unary',
      onCall: (bytes, call) => {
        const respond = (result: Res | Reason) =>
          typeof result === 'string' ? call.respond(failure(result)) : call.respond(null, response.encode(result));
        if (!this.admit(path, call)) respond('LOGIN_REQUIRED');
        else serve(request.decode(bytes), this.exchange(waitUntil(call.deadline) - performance.now(), respond));
      },
    });
  }

  serverStream<Req extends object>(
    { path, request }: Method<object, Req, object, object>,
    serve: (request: Req, call: StreamCall) => void,
  ): void {
    this.all.set(path, {
      kind: 'serverStream',
      onCall: (bytes, call) =>
        this.admit(path, call) ? serve(request.decode(bytes), call) : call.end(failure('LOGIN_REQUIRED')),
    });
  }

  duplex<Req extends object, Res extends object>(
    { path, request, response }: Method<object, Req, Res, object>,
    timeoutMs: number,
    serve: (request: Req, call: Exchange<Res | Reason>) => void,
  ): void {
    this.all.set(path, {
      kind: 'bidi',
      onCall: (call) => {
        let pending = 0;
        const respond = (result: Res | Reason): void => {
          pending--;
          if (typeof result === 'string') call.end(failure(result));
          else call.send(response.encode(result));
        };
        if (!this.admit(path, call)) call.end(failure('LOGIN_REQUIRED'));
        return {
          onMessage: (bytes) => {
            pending++;
            serve(request.decode(bytes), this.exchange(timeoutMs, respond));
          },
          onEnd: () =>
            this.member.when(
              () => pending === 0,
              () => call.end(ok),
            ),
        };
      },
    });
  }

  private admit(path: string, { metadata, socket }: ServerCall): boolean {
    const { member } = this;
    const [credentials] = metadata.get('authorization');
    member.cluster.witness.onRequest(member, { path, hasCredentials: credentials !== undefined, socket });
    const isPublic = probePaths.includes(path) || path === authService.login.path;
    return isPublic || member.cluster.scenario.credentials === 'none' || credentials === `Bearer ${token}`;
  }

  private exchange<Res>(timeoutMs: number, respond: (result: Res | Reason) => void): Exchange<Res | Reason> {
    const { member } = this;
    const { clock, scenario } = member.cluster;
    const deadline = clock.now + timeoutMs;
    const read = (then: () => void) => member.viaLeader(deadline, then, () => respond('NO_QUORUM'));
    const write = (apply: () => Res | Reason): void => {
      const commitAt = clock.now + scenario.commitMs / 2;
      clock.at(commitAt, () => member.run());
      member.when(
        () => (member.hasLeader && clock.now >= commitAt) || clock.now >= deadline,
        () => {
          if (!member.hasLeader) return respond('NO_QUORUM');
          const result = apply();
          member.cluster.onProgramWrite(member);
          read(() => respond(result));
        },
      );
    };
    return { respond, read, write };
  }
}
